// SPDX-License-Identifier: Apache-2.0
"use strict";

const { lead, leading } = require("./lead.js");
const { follow, getMembers, getView } = require("./view.js");

module.exports = { follow, getMembers, getView, lead, leading };
