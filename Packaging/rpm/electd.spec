# SPDX-License-Identifier: Apache-2.0
#
# Packs what `make build` has built, as Packaging/debian does:
#   rpmbuild -bb --define "top $PWD" Packaging/rpm/electd.spec

%{!?top: %global top %{getenv:PWD}}
%global programs %{top}/.build/release
%global units electd.service electd.socket electd-switch.service
%global debug_package %{nil}

Name:           electd
Version:        %(%{top}/Packaging/version.sh)
Release:        1%{?dist}
Summary:        Leader election for three to seven hosts
License:        Apache-2.0 AND CC0-1.0 AND LGPL-2.1-or-later AND GPL-3.0-or-later WITH GCC-exception-3.1
Requires(pre):  systemd

%description
Each host runs one small daemon. The daemons agree, by Paxos over UDP, on the
members of the cluster and on its leader. Each host then answers its own
programs: on a Unix socket, in a status file, on a page of shared memory, and
by a systemd target that is up on the leader's host. Programs never ask
another host who leads.

%package devel
Summary:        Development files for programs that ask electd
BuildArch:      noarch

%description devel
A header for C and C++ that answers "does this host lead right now?" from
electd's page of shared memory, without a system call; its pkg-config file;
and the text of the Varlink interface io.electd.

%package -n electsim
Summary:        Simulator of electd clusters

%description -n electsim
Runs the election of electd on simulated hosts, networks and disks. It says
which lease suits a cluster, and shows what happens when hosts fail.

%install
%{top}/Packaging/manual.sh man man
for package in electd electd-devel electsim; do
    install -D -m 644 %{top}/LICENSE %{buildroot}/usr/share/licenses/$package/LICENSE
done
for package in electd electsim; do
    %{top}/Packaging/notices.sh >%{buildroot}/usr/share/licenses/$package/NOTICE
done
install -D -m 755 %{programs}/electsim %{buildroot}/usr/bin/electsim
install -D -m 644 man/electsim.1 %{buildroot}/usr/share/man/man1/electsim.1
install -D -m 755 %{programs}/electd %{buildroot}/usr/sbin/electd
install -D -m 755 %{programs}/electd-switch %{buildroot}/usr/sbin/electd-switch
install -D -m 755 %{programs}/electctl %{buildroot}/usr/bin/electctl
install -d -m 755 %{buildroot}/etc/electd
for unit in %{top}/Packaging/systemd/*.service %{top}/Packaging/systemd/*.socket \
    %{top}/Packaging/systemd/*.target; do
    install -D -m 644 "$unit" "%{buildroot}/usr/lib/systemd/system/${unit##*/}"
done
for example in %{top}/Packaging/systemd/examples/*; do
    install -D -m 644 "$example" "%{buildroot}/usr/share/doc/electd/examples/${example##*/}"
done
install -D -m 755 %{top}/Packaging/systemd/electd-generator \
    %{buildroot}/usr/lib/systemd/system-generators/electd-generator
install -D -m 644 %{top}/Packaging/systemd/electd.tmpfiles %{buildroot}/usr/lib/tmpfiles.d/electd.conf
install -D -m 644 %{top}/Packaging/systemd/electd.sysusers %{buildroot}/usr/lib/sysusers.d/electd.conf
install -D -m 644 %{top}/Packaging/systemd/electd.catalog %{buildroot}/usr/lib/systemd/catalog/electd.catalog
install -D -m 644 %{top}/Packaging/systemd/electd.rules %{buildroot}/usr/share/polkit-1/rules.d/electd.rules
for page in electctl.1 electd.8 electd-address.8 electd-switch.8 electd.conf.5 electd-status.5 \
    electd.7 electd-protocol.7 electd-recipes.7; do
    install -D -m 644 "man/$page" "%{buildroot}/usr/share/man/man${page##*.}/$page"
done
install -d -m 755 %{buildroot}/usr/share/bash-completion/completions \
    %{buildroot}/usr/share/zsh/site-functions %{buildroot}/usr/share/fish/vendor_completions.d
%{programs}/electctl completion bash >%{buildroot}/usr/share/bash-completion/completions/electctl
%{programs}/electctl completion zsh >%{buildroot}/usr/share/zsh/site-functions/_electctl
%{programs}/electctl completion fish >%{buildroot}/usr/share/fish/vendor_completions.d/electctl.fish
install -D -m 644 %{top}/Packaging/dev/lease.h %{buildroot}/usr/include/electd/lease.h
install -D -m 644 %{top}/Packaging/dev/electd.pc %{buildroot}/usr/share/pkgconfig/electd.pc
sed -i "s/@VERSION@/%{version}/" %{buildroot}/usr/share/pkgconfig/electd.pc
install -D -m 644 %{top}/Sources/Control/io.electd.varlink \
    %{buildroot}/usr/share/varlink/io.electd.varlink

%pre
# Release 0.1.0 let more units run on followers. With this file, the upgrade stops none of them.
if [ ! -e /run/electd-switch/report ] && systemctl --quiet is-active electd-switch.service 2>/dev/null; then
    mkdir -p /run/electd-switch
    find /run/systemd/generator -name 10-electd-leader.conf 2>/dev/null |
        sed 's|\.d/[^/]*$||; s|.*/||' >/run/electd-switch/upgraded
fi
systemd-sysusers --replace=/usr/lib/sysusers.d/electd.conf - <<EOF
u electd         - "electd, the daemon"        /var/lib/electd
u electd-switch  - "electd, the companion"     -
u electd-address - "electd, the address"       -
u electd-check   - "electd, the checks"        -
g electd-admin   -
m electd-switch  electd
EOF

%post
systemd-tmpfiles --create electd.conf || :
journalctl --update-catalog || :
if [ "$1" -eq 1 ]; then
    systemctl --no-reload preset %{units} || :
fi

%preun
if [ "$1" -eq 0 ]; then
    systemctl --no-reload disable --now %{units} electd-switch-root.socket || :
    systemctl stop electd-guard.service electd-online.service electd-online.target electd-wait-leader.service || :
    /usr/sbin/electd-switch --keep-gates || :
fi

# A restart neither changes the leader nor stops its job. The socket stays as it is.
%postun
if [ "$1" -ge 1 ]; then
    systemctl daemon-reload || :
    systemctl try-restart electd.service electd-guard.service electd-switch.service || :
fi

%files
%license /usr/share/licenses/electd
%dir /etc/electd
/usr/sbin/electd
/usr/sbin/electd-switch
/usr/bin/electctl
/usr/lib/systemd/system/electd*
/usr/lib/systemd/system-generators/electd-generator
/usr/lib/tmpfiles.d/electd.conf
/usr/lib/sysusers.d/electd.conf
/usr/lib/systemd/catalog/electd.catalog
/usr/share/polkit-1/rules.d/electd.rules
/usr/share/bash-completion/completions/electctl
/usr/share/zsh/site-functions/_electctl
/usr/share/fish/vendor_completions.d/electctl.fish
/usr/share/doc/electd
/usr/share/man/man*/elect[cd]*

%files -n electsim
%license /usr/share/licenses/electsim
/usr/bin/electsim
/usr/share/man/man1/electsim*

%files devel
%license /usr/share/licenses/electd-devel
/usr/include/electd
/usr/share/pkgconfig/electd.pc
/usr/share/varlink/io.electd.varlink
