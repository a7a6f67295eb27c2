#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Compares the manual, the guides and the packaging with the sources. Anything that is in only one of them is a failure.
# Builds nothing.
#
#   Tests/Lint/man.sh
#
# A table that is compared is between `// begin NAME` and `// end NAME` in the page, with each row on one line.
set -eu
cd "$(dirname "$0")/../.."
Packaging/need.sh g++ gcc libc6-dev man-db mandoc python3 systemd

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

# The first columns of the rows of a table: `1@hello`.
columns() { # PAGE NAME FIELDS
    between "$1" "$2" | plain | sed -n '/^|===/d; s/ |/@/g; s/^|//p' | cut -d@ -f"$3"
}

# The words of the terms of a list: "`-q`, `--quiet`::" gives -q and --quiet.
tags() { sed -n 's/::$//p' | plain | tr ',|=' '   '; }

# `leaseLeft` is `lease left`, `decreeID` is `decree id`.
words() { sed 's/\([a-z]\)\([A-Z0-9]\)/\1 \2/g' | tr '[:upper:]' '[:lower:]'; }

# All Swift code of a module, in whichever files it is.
code() { find Sources/*/"$1" -name '*.swift' -exec cat {} +; }

# The declarations of a module that match, each with its body.
body() { # MODULE PATTERN
    code "$1" | awk -v start="$2" '
        { match($0, /^ */) }
        !on && $0 ~ start { on = 1; depth = RLENGTH; print; if (/}$/) on = 0; next }
        on { print; if (RLENGTH == depth && /^ *}/) on = 0 }'
}

# A type of a module, with its extensions.
type() { body "$1" "^(public )?(struct|enum|extension) $2[ :]"; }

# The cases of an enum with their numbers: `16@recovered`.
cases() { # DIRECTORY ENUM
    find "$1" -name "*.swift" -exec cat {} + | awk -v name="$2" '
        $0 ~ "enum " name "[:, ]" { on = 1 }
        on && /^ *case [A-Za-z0-9]+ = [0-9]+$/ { print $4 "@" $2 }
        on && /^ *}$/ { on = 0 }' | words
}

# The constants of an enum with their numbers, within an extension if one is named.
constants() { # DIRECTORY ENUM [EXTENSION]
    find "$1" -name "*.swift" -exec cat {} + | awk -v name="$2" -v within="${3:-}" '
        /^extension / { in_extension = $2 }
        $0 ~ "enum " name " \\{" && (within == "" || in_extension == within) { on = 1 }
        on {
            line = $0
            while (match(line, /[A-Za-z]+: UInt8 = [0-9]+/)) {
                split(substr(line, RSTART, RLENGTH), part, ": UInt8 = ")
                print part[2] "@" part[1]
                line = substr(line, RSTART + RLENGTH)
            }
        }
        on && /^ *}$/ { on = 0 }' | words
}

# Every option of a program as `VERB OPTION`, from the declarations of swift-argument-parser. Options that several verbs
# share have the verb `*`.
options() { # FILE...
    awk '
        function kebab(name,  out, i, c) {
            out = ""
            for (i = 1; i <= length(name); i++) {
                c = substr(name, i, 1)
                out = out (c ~ /[A-Z]/ ? "-" tolower(c) : c)
            }
            return out
        }
        function take(  name, long) {
            match(text, /(^|[ )])var [A-Za-z]+/)
            name = substr(text, RSTART, RLENGTH)
            sub(/.*var /, "", name)
            if (text ~ /help: \.hidden/) return
            if (kind == "Argument") { print verb, name; return }
            # This option has no long name.
            if (text ~ /name: \.customShort/) {
                match(text, /customShort\("[a-z]"\)/)
                print verb, "-" substr(text, RSTART + 13, 1)
                return
            }
            long = kebab(name)
            if (match(text, /customLong\("[a-z-]+"\)/))
                long = substr(text, RSTART + 12, RLENGTH - 14)
            print verb, "--" long
            if (text ~ /shortAndLong/) print verb, "-" substr(name, 1, 1)
            if (match(text, /customShort\("[a-z]"/)) print verb, "-" substr(text, RSTART + 13, 1)
        }
        /struct [A-Za-z]+: ParsableArguments/ { verb = "*" }
        /commandName: "/ {
            name = $0
            sub(/.*commandName: "/, "", name)
            sub(/".*/, "", name)
            match($0, /^ */)
            if (RLENGTH > 8) verb = outer " " name
            else verb = outer = name
            gsub(/ /, "_", verb)
        }
        /@OptionGroup/ { next }
        match($0, /@(Option|Flag|Argument)/) {
            kind = substr($0, RSTART + 1, RLENGTH - 1)
            text = ""
            open = 1
        }
        open {
            text = text " " $0
            if (text ~ /[ )]var [A-Za-z]+/) { take(); open = 0 }
        }' "$@"
}

# Every verb of a program, without those that only have verbs below them.
verbs() { # FILE...
    awk '
        /^    (mutating )?func run\(/ { does[outer] }
        /commandName: "/ {
            name = $0
            sub(/.*commandName: "/, "", name)
            sub(/".*/, "", name)
            match($0, /^ */)
            if (RLENGTH > 8) { if (!(outer in does)) delete found[outer]; found[outer "_" name] }
            else { found[outer = name] }
        }
        END { for (name in found) print name }' "$@"
}

# The options in the pages: `VERB OPTION`, with `*` for those of the section OPTIONS.
page_options() { # PAGE
    section "$1" OPTIONS | tags | awk '{ for (i = 1; i <= NF; i++) if ($i ~ /^-/) print "*", $i }'
    section "$1" COMMANDS | plain | awk '
        /^=== / { verb = substr($0, 5); gsub(/ /, "_", verb) }
        /^_[a-z]*_::$/ { gsub(/[_:]/, ""); print verb, $0 }
        sub(/::$/, "") { gsub(/[,|=]/, " "); for (i = 1; i <= NF; i++) if ($i ~ /^-/) print verb, $i }'
}

# --- Each page by itself.

for format in man html; do
    Packaging/manual.sh $format "$work/$format" >"$work/said" 2>&1 || echo "it fails" >>"$work/said"
    silent "Packaging/manual.sh $format"
done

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

    sed -n 's/^== //p' "$source" | awk '
        BEGIN {
            count = split("NAME,SYNOPSIS,DESCRIPTION,OPTIONS,COMMANDS,EXIT STATUS,ENVIRONMENT,FILES,SIGNALS,EXAMPLES,NOTES,BUGS,SEE ALSO", order, ",")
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

for source in man/*.adoc docs/*.adoc; do
    page=${source%.adoc}
    # AsciiDoc keeps a mark that it cannot pair, and turns <= or two hyphens into signs, without a warning.
    sed '/<pre[ >]/,/<\/pre>/d; 1,/<body/d' "$work/html/$page.html" | sed 's/<code>`<.code>//' |
        grep -E '`|xref:|&#(8212|8592|8594|8656|8658);' >"$work/said" || true
    silent "$page: markup"
done

# Each link to a page, from another page or from a document in Markdown, leads to a heading that exists.
{
    (cd "$work/html" && grep -o '<a href="[^":]*"' -- */*) | sed 's/:<a href="#/#/; s/[^/]*:<a href="//; s/"$//'
    find ./*.md Clients/*/*.md Packaging Sources Tests docs -name '*.md' -exec grep -ho '([^( ]*\.adoc[^) ]*)' {} + |
        sed -E 's,^\((\.\./)*,,; s/\)$//; s/\.adoc/.html/; s,^[^/]*$,docs/&,'
} | sort -u | while IFS='#' read -r file heading; do
    grep -qs "id=\"${heading:-content}\"" "$work/html/$file" || echo "$file#$heading does not exist"
done >"$work/said"
silent "links"

# --- Options and verbs.

# The manual has the one command of electsim that operators need, and a guide has the others.
cat man/electsim.1.adoc docs/simulator.adoc >"$work/electsim.1.adoc"
for page in man/electctl.1 "$work/electsim.1"; do
    program=$(basename "$page" .1)
    sources=$(find Sources -path "*/$program/*.swift" | sort)
    # shellcheck disable=SC2086
    verbs $sources | sed "/^$program\$/d" >"$work/code"
    section "$page" COMMANDS | sed -n 's/^=== //p' | tr ' ' '_' >"$work/page"
    same "$page: verbs"

    # shellcheck disable=SC2086
    options $sources >"$work/code"
    printf '%s\n' '* -h' '* --help' >>"$work/code"
    # shellcheck disable=SC2086
    grep -q ' version: ' $sources && echo '* --version' >>"$work/code"
    # electctl reads these options before its parser does.
    [ $program != electctl ] || printf '%s\n' '* --instance' '* --all' >>"$work/code"
    page_options "$page" >"$work/page"
    same "$page: options"
done

options Sources/Programs/electd/DaemonCommand.swift | sed 's/^electd/*/' >"$work/code"
printf '%s\n' '* -h' '* --help' '* --version' >>"$work/code"
page_options man/electd.8 >"$work/page"
same "man/electd.8: options"

options Sources/Programs/electd-switch/*.swift | sed 's/^electd-switch/*/' >"$work/code"
printf '%s\n' '* -h' '* --help' '* --version' >>"$work/code"
page_options man/electd-switch.8 >"$work/page"
same "man/electd-switch.8: options"

options HTTP/Sources/electd-http/*.swift | sed 's/^electd-http/*/' >"$work/code"
printf '%s\n' '* -h' '* --help' '* --version' >>"$work/code"
page_options man/electd-http.8 >"$work/page"
same "man/electd-http.8: options"

between docs/monitoring findings | grep -o '`[a-z-]*`' | plain >"$work/page"
body electctl 'var code: String \{' | grep -v ' get }$' | grep -oE '"[a-z-]+"' | tr -d '"' >"$work/code"
body Control 'struct Problem:' | sed -n 's/.* = "\([a-z]*-[a-z-]*\)"$/\1/p' >>"$work/code"
same "docs/monitoring: findings"

# --- Exit statuses, environment, signals, the socket.

type Control ExitCode | sed -n 's/^ *case [A-Za-z]* = \([0-9]*\)$/\1/p' >"$work/code"
for page in man/electctl.1 man/electd.8; do section "$page" "EXIT STATUS"; done >"$work/statuses"
tags <"$work/statuses" | tr -s ' ' '\n' | sed -n '/^[0-9][0-9]*$/p' >"$work/page"
same "man/electctl.1, man/electd.8: exit statuses"

environment() { # PAGE DIRECTORY...
    page=$1
    shift
    section "$page" ENVIRONMENT | tags | tr -s ' ' '\n' | sed '/^$/d' >"$work/page"
    {
        grep -rhv '"] = ' "$@" | grep -oE '(variable\(|variable = |getenv\(|ProcessEnvironment\[)"[A-Z_]+"' | cut -d'"' -f2
        # libsystemd reads these for its caller.
        grep -rqw sd_listen_fds_with_names "$@" &&
            printf '%s\n' LISTEN_FDS LISTEN_PID LISTEN_FDNAMES
    } >"$work/code" || true
    same "$page: environment"
}
notifier=Sources/Platform/Linux/Notifier.swift
environment man/electctl.1 Sources/Programs/electctl Sources/API/ElectClient Sources/Job/HealthChecks Sources/Job/VirtualIP $notifier
environment man/electd.8 Sources/Programs/electd Sources/Programs/Daemon Sources/Platform/Systemd $notifier
environment man/electd-switch.8 Sources/Programs/electd-switch $notifier

section man/electd.8 SIGNALS | tags | tr -s ' ' '\n' | sed '/^$/d' >"$work/page"
code Daemon | sed -n 's/.*signalNumbers = \[\(.*\)\]/\1/p' | tr -d ' ' | tr , '\n' >"$work/code"
same "man/electd.8: signals"

PYTHONPATH=Tests/Harness python3 -B Tests/Lint/socket_page.py >"$work/said" 2>&1 || echo "socket_page.py fails" >>"$work/said"
silent "man/electd-socket.7, docs/socket-api: methods and errors"

columns docs/monitoring kinds 1 >"$work/page"
{
    body Daemon 'var kind: String \{' | sed -n 's/.*: "\([a-z_]*\)"$/\1/p'
    {
        code Control | grep -o 'static let snapshot = "[a-z_]*"'
        { code Daemon && code ElectClient; } | grep -oE '(emit\(kind:|field\("kind",) "[a-z_]+"'
    } |
        sed 's/.*"\([a-z_]*\)"$/\1/'
} >"$work/code"
same "docs/monitoring: kinds of event"

between man/electd.8 units | tags | xargs -n 1 >"$work/page"
basename -a Packaging/systemd/*.service Packaging/systemd/*.socket Packaging/systemd/*.target HTTP/*.service >"$work/code"
same "man/electd.8: units"

# The code makes four of the names in loops.
between docs/monitoring metrics | tags | xargs -n 1 |
    sed -E 's/^(peer|messages)_(heartbeats|acks|sent|resent)_/\1_\\(name)_/' >"$work/page"
code Daemon | sed -n 's/.*"electd_\([a-z_\\()]*\)".*/\1/p' >"$work/code"
same "docs/monitoring: metrics"

between man/electd-troubleshooting.7 alerts | tags >"$work/page"
sed -n 's/^ *- alert: //p' Packaging/monitoring/electd.rules.yml >"$work/code"
same "man/electd-troubleshooting.7: alerts"

# --- electd.conf.

section man/electd.conf.5 OPTIONS | awk '
    /^=== / { gsub(/[][]/, "", $2); part = $2 }
    /::$/ && match($0, /[A-Z][A-Za-z]*=/) { print part "." substr($0, RSTART, RLENGTH - 1) }' >"$work/page"
type Config ConfigurationKey | sed -n 's/^ *case .* = "\([A-Za-z]*\.[A-Za-z]*\)"$/\1/p' >"$work/code"
same "man/electd.conf.5: keys"

plain man/electd.conf.5.adoc >"$work/text"
{
    directory=$(code ElectTypes | sed -n 's/.*var configurationDirectory: String { "\(.*\)\\(suffix)" }/\1/p')
    code ElectTypes | sed -n -e "s,.(configurationDirectory),$directory,; s/.(suffix)//" \
        -e 's/.*var \(keyFile\|stateDirectory\|runtimeDirectory\|configurationFile\): String { "\(.*\)" }/\2/p'
    code Config | sed -n \
        -e 's/.*public var priority = \([0-9]*\)$/Default: \1./p' \
        -e 's/.*public var restartGrace = Span.seconds(\([0-9]*\))/\1s/p' \
        -e 's/.*public var \(lease\|heartbeat\) = Span.milliseconds(\([0-9]*\))/\2ms/p' \
        -e 's/.*defaultListen = \["\(.*\)", "\(.*\)"\].*/\1 \2/p'
} >"$work/defaults"
while read -r default; do
    grep -qF -- "$default" "$work/text" || echo "the default '$default' is not on the page"
done <"$work/defaults" >"$work/said"
[ "$(wc -l <"$work/defaults")" -eq 9 ] || echo "the sources must have 9 defaults" >>"$work/said"
silent "man/electd.conf.5: defaults"

# --- What is refused.

python3 -B Tests/Lint/refusals.py >"$work/said" 2>&1 || echo "refusals.py fails" >>"$work/said"
silent "refusals"

# --- JSON.

keys() { # TYPE...
    for name in "$@"; do type Control "$name"; done | sed -n 's/.*writer\.field("\([a-z_]*\)".*/\1/p'
}
reply_keys() { # TABLE TYPE...: the keys of a reply, without those that status.json also has
    table=$1
    shift
    columns docs/monitoring "$table" 1 >"$work/page"
    keys "$@" | grep -vxE 'name|role|entries' >"$work/code"
    same "docs/monitoring: keys of $table --json"
}
reply_keys members MemberDetail AnnouncedHost MembersReply
reply_keys history HistoryEntry HistoryReply
reply_keys timing Measured Bound JobTiming TimingReply

# --- The status files and the lease page.

{ columns man/electd-status.5 status 1; columns man/electd-status.5 quorum 1; } >"$work/page"
keys Status >"$work/code"
same "man/electd-status.5: keys of status.json"
columns man/electd-status.5 members 1 >"$work/page"
keys Member >"$work/code"
same "man/electd-status.5: keys of members"
{ columns man/electd-status.5 job 1; columns man/electd-status.5 outage 1; } >"$work/page"
keys JobStatus Outage >"$work/code"
same "man/electd-status.5: keys of the job and of an outage"
columns man/electd-status.5 states 1 >"$work/page"
type ElectTypes JobState | sed -n 's/^ *case //p' | tr -d ' ' | tr , '\n' >"$work/code"
same "man/electd-status.5: states of the job"
columns man/electd-status.5 env 1 >"$work/page"
code Control | sed -n 's/^ *line("\([A-Z_]*\)".*/ELECTD_\1/p' |
    sed 's/_$/_*/' >"$work/code"
same "man/electd-status.5: variables of status.env"
columns man/electd-status.5 unsure 1 >"$work/page"
body Control '^package enum NoLeaderCause: String' | sed -n 's/.* = "\([a-z_]*\)"$/\1/p' >"$work/code"
same "man/electd-status.5: causes while unsure"
columns man/electd-status.5 causes 1 >"$work/page"
cases Sources/Consensus/Election Cause | cut -d@ -f2 >"$work/code"
same "man/electd-status.5: causes of decrees"
columns docs/lease-page lease 1,3 | sed -n '/^[0-9]/p' >"$work/page"
code Control | sed -n 's/.*static let \([A-Za-z]*\)Offset = \([0-9]*\)$/\2@\1/p' |
    words >"$work/code"
same "docs/lease-page: lease page"

# --- The protocol.

protocol() { # NAME
    columns docs/wire-format "$1" 1,2 >"$work/page"
    same "docs/wire-format: $1"
}
cases Sources/Consensus/Session DatagramKind >"$work/code" && protocol DatagramKind
cases Sources/Consensus/Wire MessageKind >"$work/code" && protocol MessageKind
cases Sources/Consensus/Wire ProbeKind >"$work/code" && protocol ProbeKind
cases Sources/Consensus/Wire PatchedKind >"$work/code" && protocol PatchedKind
constants Sources/Consensus/Wire Tag >"$work/code" && protocol Tag
cases Sources/Consensus/Election Reason >"$work/code" && protocol Reason
cases Sources/Consensus/Election Cause >"$work/code" && protocol Cause
for row in ClusterState Member; do
    constants Sources/Consensus/Election Tag $row >"$work/code" && protocol $row
done
cases Sources/API/ElectTypes Setting >"$work/code" && protocol Settings
constants Sources/Consensus/RecordFormat Tag >"$work/code" && protocol Record
constants Sources/Consensus/RecordFormat FounderTag >"$work/code" && protocol Founder

# The code names the rules of the list, and no others.
sed -n 's/^\*\*\(R[0-9]*\), .*/\1/p' Sources/PROTOCOL.md >"$work/page"
grep -rhoE '\bR[0-9]+\b' Sources --include='*.swift' >"$work/code" || true
same "Sources/PROTOCOL.md: rules"

# The modules have the limits that BOUNDS lists.
section docs/wire-format BOUNDS | tr -d , >"$work/bounds"
while read -r module bounds; do
    for bound in $bounds; do
        grep -qw "$bound" "$work/bounds" || echo "$bound is not on the page"
        code "$module" | tr -d _ | grep -E "(=|return|\{) $bound\b" >/dev/null || echo "no limit in $module is $bound"
    done
done >"$work/said" <<END
Session 4 64 256 1024
Election 16 32 64 200 65000
Daemon 16 2048
Control 4096 65536
END
silent "docs/wire-format: bounds"

sed -n 's/.*below 2^\([0-9]*\).*/\1/p' docs/wire-format.adoc >"$work/page"
code Paxos | sed -n 's/.* receivedNumberLimit: UInt64 = 1 << \([0-9]*\)$/\1/p' >"$work/code"
same "docs/wire-format: the limit of numbers"

# --- The simulator, and the examples.

sed -n 's/^| `\([A-Za-z]*\)` .*/\1/p' Tests/Search/Seeds/README.md >"$work/page"
code Simulator | tr -s ' \n' ' ' | grep -oE '(violate|Wrong)\( ?"[A-Za-z]+"' |
    sed 's/.*"\(.*\)"/\1/' >"$work/code"
same "Tests/Search/Seeds/README.md: properties"

between docs/lease-page "example c" >"$work/lease.c"
install -D Packaging/dev/lease.h "$work/include/electd/lease.h"
cc -std=c99 -O1 -Wall -Wextra -Wpedantic -Werror -I "$work/include" -o "$work/lease" "$work/lease.c" \
    >"$work/said" 2>&1 || echo "it does not compile" >>"$work/said"
silent "docs/lease-page: the example in C"
for example in "man/electd-status.5 sh" "docs/fencing fence" "docs/fencing fenced"; do
    between "${example% *}" "example ${example#* }" >"$work/example.sh"
    { [ -s "$work/example.sh" ] && sh -n "$work/example.sh" || echo "it is not a valid script"; } \
        >"$work/said" 2>&1
    silent "${example% *}: the example in shell"
done

# The fence for a shell: a job without an epoch, or with an old one, writes nothing.
mkdir "$work/shared"
between docs/fencing "example fence" | sed "s|/srv/shared|$work/shared|" >"$work/fence.sh"
between docs/fencing "example fenced" >"$work/job.sh"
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
        electctl() { echo '{"epoch":10}' && return "${row%%:*}"; }
        jq() { sed 's/.*:\(.*\)}/\1/'; }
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
silent "docs/fencing: the fence"

# A failing job visits every host, so with a start limit, systemd would give up on all of them.
awk '/^(----|```)/ { unlimited = 0 }
    /^StartLimitIntervalSec=0$/ { unlimited = 1 }
    /^ExecStart=.*electctl.* run --forever/ && !unlimited { print FILENAME ": " $0 }' \
    README.md man/*.adoc docs/*.adoc >"$work/said"
grep -L StartLimitIntervalSec=0 man/electctl.1.adoc man/electd-socket.7.adoc >>"$work/said" || true
silent "a program's service has no start limit"

# --- The catalog, the header, the units.

# Each kind of event has one number in the code and one entry in the catalog.
sed -n 's/^-- \([0-9a-f]*\)$/\1/p' Packaging/systemd/electd.catalog >"$work/page"
code Daemon | sed -n 's/^ *case .*: "\([0-9a-f]\{32\}\)"$/\1/p' >"$work/code"
same "Packaging/systemd/electd.catalog: numbers of events"
sort "$work/code" | uniq -d >"$work/said"
silent "Sources/Programs/Daemon: two kinds of event with one number"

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
