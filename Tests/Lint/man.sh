#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Checks the manual, the guides and the packaging, as far as that needs no build. Tests/Unit/DocumentTests and
# Tests/Loopback/manual.py compare their lists with the code.
#
#   Tests/Lint/man.sh
#
# A table that is compared is between `// begin NAME` and `// end NAME` in the page, with each row on one line.
set -eu
cd "$(dirname "$0")/../.."
Packaging/need.sh asciidoctor g++ gcc libc6-dev man-db mandoc python3 systemd

work=$(mktemp -d)
finished=
trap 'rm -rf "$work"; [ -n "$finished" ] || echo "man.sh: a command has failed, so the rest was not checked"' EXIT
passed=0
failed=0

pass() { passed=$((passed + 1)); }

fail() { # WHAT
    failed=$((failed + 1))
    echo "FAILED $1"
}

# The lists in the files `page` and `code` must be the same, and not empty.
same() { # WHAT
    sort -u "$work/page" >"$work/page.sorted"
    sort -u "$work/code" >"$work/code.sorted"
    if [ ! -s "$work/code.sorted" ]; then
        fail "$1: cannot find it in the sources"
    elif diff "$work/page.sorted" "$work/code.sorted" >"$work/diff"; then
        pass
    else
        fail "$1"
        sed -n 's/^</  only in the page:   /p; s/^>/  only in the sources:/p' "$work/diff"
    fi
}

# The file `said` has the mistakes, and must be empty.
silent() { # WHAT
    if [ -s "$work/said" ]; then
        fail "$1"
        sed 's/^/  /' "$work/said"
    else
        pass
    fi
}

# A text without the marks of code.
plain() { sed -e 's/`+//g' -e 's/+`//g' -e 's/`//g' "$@"; }

section() { # PAGE NAME
    awk -v want="== $2" '/^== / { on = toupper($0) == want; next } on' "$1.adoc"
}

# The rows of a table, or the lines of an example.
between() { # PAGE NAME
    sed -n "\,^// begin $2\$,,\,^// end $2\$,p" "$1.adoc" | grep -vE '^(// |----$)'
}

# The words of the terms of a list: "`-q`, `--quiet`::" gives -q and --quiet.
tags() { sed -n 's/::$//p' | plain | tr ',|=' '   '; }

# --- Each page by itself.

for format in man html; do
    Packaging/manual.sh $format "$work/$format" >"$work/said" 2>&1 || echo "it fails" >>"$work/said"
    silent "Packaging/manual.sh $format"
done
# The wire format is not installed, but its markup and its links are checked like those of a guide.
asciidoctor -D "$work/html/Sources" Sources/*.adoc >"$work/said" 2>&1 || echo "it fails" >>"$work/said"
silent "the wire format as a web page"

for source in man/*.adoc; do
    page=${source%.adoc}
    name=${page#man/}

    mandoc -T lint -W warning "$work/$page" >"$work/said" 2>&1 || true
    silent "$page: mandoc"
    MANROFFSEQ='' LC_ALL=C.UTF-8 MANWIDTH=80 man --warnings -E UTF-8 -l -Tutf8 -Z "$work/$page" 2>"$work/said" >/dev/null ||
        echo "man cannot format it" >>"$work/said"
    silent "$page: man --warnings"

    : >"$work/said"
    grep -qxF "= ${name%.*}(${name##*.})" "$source" || echo "the title is not the name of the file" >"$work/said"
    silent "$page: title"

    sections="NAME,SYNOPSIS,DESCRIPTION,COMMANDS,OPTIONS,EXIT STATUS,ENVIRONMENT,FILES,SIGNALS,EXAMPLES,NOTES,BUGS,SEE ALSO"
    # electctl(1) is so long that it departs from man-pages(7), and begins with all that a script needs.
    [ "$name" != electctl.1 ] ||
        sections="NAME,SYNOPSIS,DESCRIPTION,COMMANDS,EXAMPLES,EXIT STATUS,SETUP COMMANDS,OTHER COMMANDS,COMMANDS FOR THE JOB,OPTIONS,ENVIRONMENT,SEE ALSO"
    sed -n 's/^== //p' "$source" | awk -v sections="$sections" '
        BEGIN {
            count = split(sections, order, ",")
            for (i = 1; i <= count; i++) place[order[i]] = i
        }
        $0 in place {
            if (place[$0] <= last) print $0 " stands too late"
            last = place[$0]
        }
        END { if (last != count) print "the last section is not SEE ALSO" }' >"$work/said"
    silent "$page: order of sections"

    : >"$work/said"
    for other in man/*.adoc; do
        [ "$other" = "$source" ] || section "${other%.adoc}" "SEE ALSO"
    done | grep -qF "xref:$name.adoc[" || echo "no SEE ALSO names it" >"$work/said"
    silent "$page: references to it"
done

for source in man/*.adoc docs/*.adoc Sources/*.adoc; do
    page=${source%.adoc}
    # AsciiDoc keeps a mark that it cannot pair, and turns <= or two hyphens into signs, without a warning.
    sed '/<pre[ >].*<\/pre>/d; /<pre[ >]/,/<\/pre>/d; 1,/<body/d' "$work/html/$page.html" | sed 's/<code>`<.code>//' |
        grep -E '`|xref:|&#(8212|8592|8594|8656|8658);' >"$work/said" || true
    silent "$page: markup"
done

# Each link to a page, from another page or from a document in Markdown, leads to a heading that exists.
{
    (cd "$work/html" && grep -o '<a href="[^":]*"' -- */*) | sed 's/:<a href="#/#/; s/[^/]*:<a href="//; s/"$//'
    find ./*.md Benchmarks Clients/*/*.md Packaging Sources Tests -name '*.md' -exec grep -ho '([^( ]*\.adoc[^) ]*)' {} + |
        sed -E 's,^\((\.\./)*,,; s/\)$//; s/\.adoc/.html/; s,^[^/]*$,Sources/&,'
} | sort -u | while IFS='#' read -r file heading; do
    grep -qs "id=\"${heading:-content}\"" "$work/html/$file" || echo "$file#$heading does not exist"
done >"$work/said"
silent "links"

# In a terminal, the reader needs the name of the page instead.
printf '= a(1)\n\n== NAME\n\na - b\n\n== NOTES\n\nUse xref:electd-recipes.7.adoc#probe[a probe].\n' |
    asciidoctor -b manpage -r ./Packaging/manual.rb -o - - | man -l - >"$work/shown"
grep -LF 'Use a probe (see electd-recipes(7)).' "$work/shown" >"$work/said" || true
silent "a link names its page in a terminal"

# Each sentence that links to a guide shows where that guide is installed.
for source in man/*.adoc; do
    LC_ALL=C.UTF-8 MANWIDTH=80 man -l "$work/${source%.adoc}" >"$work/shown"
    for guide in docs/*.adoc; do
        links=$(grep -cF "xref:../$guide" "$source") || continue
        paths=$(grep -oF "/usr/share/doc/electd/${guide%.adoc}.html" "$work/shown" | wc -l)
        [ "$paths" -ge "$links" ] || echo "$source links to $guide $links times, but shows its path $paths times"
    done
done >"$work/said"
silent "a link names its guide in a terminal"

PYTHONPATH=Tests/Harness python3 -B Tests/Lint/citations.py >"$work/said" 2>&1 || echo "citations.py fails" >>"$work/said"
silent "the pages and sections that are cited"

# --- The socket, the units, the alerts, the rules.

PYTHONPATH=Tests/Harness python3 -B Tests/Lint/socket_page.py >"$work/said" 2>&1 || echo "socket_page.py fails" >>"$work/said"
silent "man/electd-socket.7: methods"

between man/electd.8 units | tags | xargs -n 1 >"$work/page"
basename -a Packaging/systemd/*.service Packaging/systemd/*.socket Packaging/systemd/*.target Packaging/systemd/*.path \
    HTTP/*.service >"$work/code"
same "man/electd.8: units"

# citations.py has checked that these sections exist.
awk '/- alert: / { alert = $3 } /See .* in electd-[a-z]*\(7\)/ { print alert }' Packaging/monitoring/electd.rules.yml >"$work/page"
sed -n 's/^ *- alert: //p' Packaging/monitoring/electd.rules.yml >"$work/code"
same "each alert names the section with its repair"

# The code names the rules of the list, and no others.
sed -n 's/^\*\*\(R[0-9]*\), .*/\1/p' Sources/PROTOCOL.md >"$work/page"
grep -rhoE '\bR[0-9]+\b' Sources --include='*.swift' >"$work/code" || true
same "Sources/PROTOCOL.md: rules"

# --- The examples.

for example in "man/electd-recipes.7 fence" "man/electd-recipes.7 fenced"; do
    between "${example% *}" "example ${example#* }" >"$work/example.sh"
    { [ -s "$work/example.sh" ] && sh -n "$work/example.sh" || echo "it is not a valid script"; } \
        >"$work/said" 2>&1
    silent "${example% *}: the example in shell"
done

# The fence for a shell: a job without an epoch, or with an old one, writes nothing.
mkdir "$work/shared"
between man/electd-recipes.7 "example fence" | sed "s|/srv/shared|$work/shared|" >"$work/fence.sh"
between man/electd-recipes.7 "example fenced" >"$work/job.sh"
played() { # STATUS WANTED WHAT: WANTED is the exit status, the fence, and how often the job wrote
    outcome="$1 $(cat "$work/shared/fence") $(ls "$work/shared" | grep -cx written || true)"
    rm -f "$work/shared/written"
    [ "$outcome" = "$2" ] || echo "'$3' gives '$outcome', not '$2'"
}
: >"$work/said"
echo 7 >"$work/shared/fence"
for row in "7:0 7 1" "6:5 7 0" ":5 7 0" "null:5 7 0" "8:0 8 1" "7:5 8 0" "10:0 10 1"; do
    status=0
    sh "$work/fence.sh" "${row%%:*}" touch written 2>/dev/null || status=$?
    played "$status" "${row#*:}" "fenced ${row%%:*}" >>"$work/said"
done
for row in "0:0 10 1" "69:69 10 0"; do
    status=0
    (
        electctl() { echo 10 && return "${row%%:*}"; }
        fenced() { sh "$work/fence.sh" "$1" touch written; }
        . "$work/job.sh"
    ) || status=$?
    played "$status" "${row#*:}" "wait-leader ends with ${row%%:*}" >>"$work/said"
done
# Without the lock, the fence lets no job write.
{ echo 'flock() { return 1; }' && cat "$work/fence.sh"; } >"$work/unlocked.sh"
status=0
sh "$work/unlocked.sh" 11 touch written || status=$?
played "$status" "1 10 0" "flock fails" >>"$work/said"
silent "man/electd-recipes.7: the fence"

# A failing job visits every host, so with a start limit, systemd would give up on all of them.
awk '/^(----|```)/ { unlimited = 0 }
    /^StartLimitIntervalSec=0$/ { unlimited = 1 }
    /^ExecStart=.*electctl.* run --forever/ && !unlimited { print FILENAME ": " $0 }' \
    README.md man/*.adoc docs/*.adoc >"$work/said"
grep -L StartLimitIntervalSec=0 man/electd-socket.7.adoc >>"$work/said" || true
silent "a program's service has no start limit"

# --- The header.

cat >"$work/header.c" <<'EOF'
#include <electd/lease.h>
int main(void)
{
    struct electd_lease lease;
    electd_lease_open(&lease, NULL);
    return electd_lease_epoch(&lease, 20000000) ? 0 : 3;
}
EOF
mkdir "$work/electd"
cp Packaging/dev/lease.h "$work/electd/"
for compiler in "cc -std=c99" "c++ -x c++ -std=c++11"; do
    $compiler -O1 -Wall -Wextra -Wpedantic -Werror -I"$work" -o "$work/header" "$work/header.c" \
        >"$work/said" 2>&1 || echo "it does not compile" >>"$work/said"
    silent "Packaging/dev/lease.h: $compiler"
done

# --- Packages.

version=$(Packaging/version.sh)
{
    sed '/^## Unreleased$/d' CHANGELOG.md >"$work/released.md"
    Packaging/notes.sh "$work/released.md" >/dev/null || true
    printf '## %s\nVersions: protocol 1, record 1.\n' "$version.1" "$version" >"$work/other.md"
    ! Packaging/notes.sh "$work/other.md" 2>/dev/null || echo "the notes of another version are accepted"
    printf '## %s\n' "$version" | cat - "$work/other.md" >"$work/bare.md"
    ! Packaging/notes.sh "$work/bare.md" 2>/dev/null || echo "notes without the line 'Versions:' are accepted"
} >"$work/said" 2>&1
silent "CHANGELOG.md: version"

if command -v systemd-analyze >/dev/null; then
    # The address has no mount namespace, because making one takes half as long as a hand-over.
    for line in 1.5:Packaging/systemd/electd 3.6:Packaging/systemd/electd-address@ \
        1.5:Packaging/systemd/electd-switch 1.5:HTTP/electd-http; do
        limit=${line%%:*} unit=${line#*:}
        systemd-analyze security --no-pager --offline=true "$unit.service" \
            2>/dev/null | sed -n 's/.*exposure level for .*: \([0-9.]*\) .*/\1/p' >"$work/score"
        awk -v limit="$limit" '$1 <= limit { fine = 1 }
            END { if (!fine) print "its score is above " limit ": " $1 }' "$work/score" >"$work/said"
        silent "$unit.service: sandbox"
    done
fi

finished=yes
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
