# SPDX-License-Identifier: Apache-2.0
"""The table of clients and situations, for Tests/Interop/Clients."""
