#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Prints the versions, licences and notices of the code that is linked into the programs, from the sources that were built.
#
#   Packaging/notices.sh
set -eu
cd "$(dirname "$0")/.."

title() { printf '\n======== %s\n\n' "$1"; }

# Prefers the version that the build has recorded, because root, who runs `make install`, often has no Swift to ask.
swift_version() { # BUILD-DIRECTORY
    { cat "$1"/release/swift-version-*.txt || "$(Packaging/swift.sh)" --version; } 2>/dev/null |
        sed -n 's/.*Swift version \([^ ]*\).*/\1/p' | sort -V | tail -n 1
}

# Prints a line for Swift, and one for each package, with the version that this build has used.
versions() { # BUILD-DIRECTORY PACKAGE...
    build=$1
    echo "  Swift $(swift_version "$build")"
    shift
    for package; do
        entry="/\"identity\" *: \"$package\"/,/\"subpath\"/"
        echo "  $package $(sed -n "$entry"'s/.*"version" *: "\(.*\)".*/\1/p' "$build/workspace-state.json")"
    done
}

# Searches all files of a package, because its next version may keep the code of other authors in another folder.
stated() { # CHECKOUT PATTERN
    grep -rhoIP --exclude-dir=.git "$2" "$1"
}

cat <<END
The programs of electd contain the following code of other authors. Not every program contains all of it.

electctl and electsim also contain the GNU C Library (LGPL-2.1-or-later), and libgcc and libstdc++ (GPL-3.0-or-later
with the GCC Runtime Library Exception), all copyright Free Software Foundation, Inc. To link them with another version
of these libraries, run 'make build' in the sources of electd.
END

title "Versions in electd, electctl and electsim"
versions .build swift-argument-parser swift-system swift-crypto
echo "  BoringSSL $(stated .build/checkouts/swift-crypto 'derived from BoringSSL .* at revision \K\w+')"
echo "  XKCP $(stated .build/checkouts/swift-crypto 'Vendored code from XKCP.*-g\K[0-9a-f]+')"
echo "  $(getconf GNU_LIBC_VERSION)"
echo "  libgcc and libstdc++ $(g++ -dumpfullversion)"

if [ -x HTTP/.build/release/electd-http ]; then
    title "Versions in electd-http"
    versions HTTP/.build swift-argument-parser swift-system swift-nio swift-atomics swift-collections
    echo "  llhttp $(stated HTTP/.build/checkouts/swift-nio '^#define LLHTTP_VERSION_[A-Z]+ \K\d+' | paste -sd .)"
fi

title "The runtime of Swift, Foundation and Dispatch: copyright Apple Inc. and the Swift project authors"
cat "$(dirname "$(Packaging/swift.sh 2>/dev/null)")/../share/swift/LICENSE.txt" 2>/dev/null ||
    echo "Apache-2.0 with the Runtime Library Exception, as for swift-system below."

for package in .build/checkouts/swift-argument-parser .build/checkouts/swift-system .build/checkouts/swift-crypto; do
    title "${package##*/}"
    cat "$package/LICENSE.txt"
    [ ! -e "$package/NOTICE.txt" ] || cat "$package/NOTICE.txt"
done

title "BoringSSL with fiat-crypto (Apache-2.0) and XKCP (CC0-1.0), as parts of swift-crypto"
stated .build/checkouts/swift-crypto '^// \KCopyright(?!.*Apple Inc).*' | LC_ALL=C sort -u

if [ -d HTTP/.build/checkouts/swift-nio ]; then
    for package in swift-nio swift-atomics swift-collections; do
        title "$package, in electd-http"
        cat "HTTP/.build/checkouts/$package/LICENSE.txt"
    done
    cat HTTP/.build/checkouts/swift-nio/NOTICE.txt
    title "llhttp, as a part of swift-nio"
    find HTTP/.build/checkouts/swift-nio -mindepth 2 -ipath '*llhttp*' -name 'LICENSE*' -exec cat {} +
fi
