#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Checks Go files with gofmt, vet and staticcheck, JavaScript files with ESLint, and the Node package also with TypeScript.
set -euo pipefail
cd "$(dirname "$0")/../.."

Packaging/need.sh eslint go-staticcheck golang-go node-js-yaml node-typescript nodejs
cache=$PWD/.build-outside
export GOCACHE=$cache/go STATICCHECK_CACHE=$cache/staticcheck CGO_ENABLED=0 GOPROXY=off

# Debian's nodejs has the types of Node's library. If Node comes from elsewhere, they are unpacked from that package.
export NODE_PATH=/usr/share/nodejs:/usr/lib/nodejs
types=/usr/share/nodejs/@types
[ -d $types/node ] || types=$cache/node$types
if [ ! -d "$types/node" ]; then
    version=$(apt-cache madison nodejs | awk '/dfsg/ && !found++ { print $3 }')
    mkdir -p "$cache/node"
    (cd "$cache/node" && apt-get download -qq "nodejs=$version" && dpkg-deb -x nodejs_*.deb .)
fi

staticcheck=$(command -v go-staticcheck || echo staticcheck)
status=0
unformatted=$(gofmt -d Clients Tests)
[ -z "$unformatted" ] || { echo "$unformatted"; status=1; }
for module in Clients/Go Tests/Harness/Programs; do
    (cd $module && go vet ./... && "$staticcheck" ./...) || status=1
done
# Programs use this tag to get a static binary, which one dependency with C code would prevent.
with_cgo=$(cd Clients/Go && CGO_ENABLED=1 go list -tags netgo -deps -f '{{if .CgoFiles}}{{.ImportPath}}{{end}}')
[ -z "$with_cgo" ] || { echo "clients: the Go package must not need cgo, but depends on: $with_cgo"; status=1; }
eslint --format unix --ext .js,.mjs Clients Tests || status=1
tsc --noEmit --strict --skipLibCheck --allowJs --checkJs --target es2021 --lib es2021 --module commonjs \
    --typeRoots "$types" --types node Clients/Node/*.js || status=1
echo "clients: checked Go and JavaScript"
exit "$status"
