# SPDX-License-Identifier: Apache-2.0
"""Named instances: independent clusters on the hosts of the default one."""

import re
import tempfile
import time

import pytest

from harness import pages
from harness.systemd.addresses import there_alone
from harness.systemd.fleet import everywhere, fleet, next_release
from harness.systemd.instances import INSTALL, SLEEPS, create
from harness.systemd.jobs import runs_on
from harness.systemd.network_watch import Holders
from harness.systemd.units import UNITS, edit, prints, write
from harness.waiting import eventually

ADDRESS = "10.88.0.101"
ADDRESS_UNIT = f"electd-address@{ADDRESS}-24.service"
IN_DEFAULT = "[Install]\nWantedBy=electd-leader.target\n"


def electctl(machine, words, code=0, given=None):
    done = machine.run("electctl", *words.split(), given=given)
    assert done.returncode == code, f"electctl {words} on {machine.name}: {done}"
    return done.stdout + done.stderr


def recipe():
    """The listings of the manual, with the addresses of the lab."""
    beginnings = ("h1# electctl --instance web create ", "[Unit]\nWants=web.service ")
    return [pages.example("electd-recipes.7", one).replace("10.0.0.", "10.88.0.") for one in beginnings]


def move(name, machine):
    """Repeats the transfer, which is refused until the host is ready."""
    words = f"electctl --instance {name} transfer --wait --to {machine.name}".split()
    eventually(f"{machine.name} leads {name}", lambda: machine.run(*words).returncode == 0, within=90)


def invocations(machine, *units):
    return machine.run("systemctl", "show", "-P", "InvocationID", *units, check=True).stdout.split()


@pytest.mark.case
@pytest.mark.ci
@pytest.mark.example("electd-recipes.7", "h1# electctl --instance web create ", "[Unit]\nWants=web.service ")
def independent_job():
    """the job and address of the manual's instance move without the default job, and a drain covers both clusters"""
    session, attach = recipe()
    write({"web.service": SLEEPS})
    leader = fleet.agreed()
    lines = fleet.job_lines(leader)
    for machine in fleet.machines:
        edit(machine, "electd-leader@web.target", attach)
    everywhere("systemctl start web")
    assert not any(m.is_active("web") for m in fleet.machines), "the unit of an unknown instance runs"
    prints(leader, "electctl doctor", "this host has no instance web")
    assert "has no instance web" in electctl(leader, "wait-ready --timeout 1min"), "the host counts as complete"
    token = ""
    for machine, command in zip(fleet.machines, re.findall(r"(?m)^h\d# (.*)", session), strict=True):
        token += machine.run("sh", "-c", command, given=token, check=True).stdout
    for machine in (leader, fleet.others(leader)[0]):
        move("web", machine)
        runs_on(machine, "web")
        there_alone(machine, address=ADDRESS)
    said = electctl(machine, "drain")
    assert said.count("is drained, by") == 2 and "'electctl --all undrain'" in said, said
    assert not machine.is_active("web"), "the job stays on a drained host"
    assert "does not cover web" in electctl(machine, "undrain"), "an instance stays drained in silence"
    electctl(machine, "--all undrain")
    fleet.job_went_on(leader, lines)


@pytest.mark.case
def addresses_of_two_clusters():
    """neither a working nor a failed virtual IP of the default cluster draws in that of an instance"""
    host = fleet.agreed()
    create()
    everywhere(f"systemctl add-wants electd-leader@web.target {ADDRESS_UNIT}")
    everywhere("systemctl enable electd-address@10.88.0.100-24")
    move("web", host)
    there_alone(host, address=ADDRESS)
    before = invocations(host, ADDRESS_UNIT)
    # No interface is in this network, so the unit fails, and systemd keeps it loaded.
    host.run("systemctl", "start", "electd-address@10.99.0.1-24")
    other = fleet.others(host)[0]
    move("default", other)
    there_alone(other, address="10.88.0.100")
    other.write("/srv/second.conf", "[Cluster]\nName=second\n[Paths]\nState=/srv/second\nRuntime=/run/second\n")
    said = other.run("electctl", "doctor", "--config", "/srv/second.conf").stdout
    assert "/srv/second" in said and "10.88.0.100" not in said, said
    everywhere("systemctl daemon-reload", [host])
    said = host.run("electctl", "doctor").stdout
    assert "== web ==" in said and "two clusters" not in said, said
    assert host.is_active(ADDRESS_UNIT) and invocations(host, ADDRESS_UNIT) == before, "the address was stopped"


@pytest.mark.case
def unit_of_two_clusters():
    """both chains are reported while the clusters still share a leader, but a plain dependency can be shared"""
    needs = "[Unit]\nRequires=shared.service network-online.target\n" + SLEEPS
    files = {"shared.service": SLEEPS, "db.service": needs + IN_DEFAULT, "web.service": needs + INSTALL}
    write(files)
    leader = fleet.agreed()
    other = fleet.others(leader)[0]
    create()
    everywhere("systemctl enable --now db web")
    for machine in (other, leader):
        move("web", machine)
        runs_on(machine, "web")
    runs_on(leader, "db")
    assert "two clusters" not in leader.run("electctl", "doctor").stdout, "a shared dependency is reported"

    everywhere(f"sed -i 's/^Requires=/&db.service /' {UNITS}/web.service; systemctl daemon-reload")
    for chain in ("electd-leader.target > db.service > web.service", "electd-leader@web.target > web.service"):
        for command in ("default job", "web job", "default doctor", "web doctor"):
            prints(other, f"electctl --instance {command}", chain)
    print(electctl(other, "doctor", code=1))
    move("web", other)
    prints(other, "electctl --instance web job", "web.service failed")
    assert "MoveAfter=" not in electctl(other, "--all job", code=3), "a setting is blamed"
    assert not any(m.is_active("web") for m in fleet.machines), "it runs behind a closed gate"

    everywhere(f"systemctl add-wants electd-leader@web.target {ADDRESS_UNIT}; systemctl enable {ADDRESS_UNIT}")
    prints(other, "electctl --instance web doctor", f"{ADDRESS_UNIT} belongs to two clusters")


@pytest.mark.case
def instance_has_all_features():
    """an instance has checks, timers, follower units and gates of its own, and the sandbox of the default cluster"""
    mount = "[Mount]\nWhat=tmpfs\nWhere=/srv/{}\nType=tmpfs\n[Unit]\nWants={}-user.service\n"
    files = {
        "tick.timer": "[Timer]\nOnCalendar=*:*:*\nAccuracySec=1ms\n" + INSTALL,
        "tick.service": "[Service]\nType=oneshot\nExecStart=sh -c 'electctl status >/run/tick'\n",
        "follow.service": SLEEPS + INSTALL.replace("leader", "follower"),
    }
    for name, install in (("web", INSTALL), ("db", IN_DEFAULT)):
        files[f"srv-{name}.mount"] = mount.format(name, name) + install
        # Only systemd knows that this unit needs the mount, so its gate is in /etc.
        files[f"{name}-user.service"] = f"{SLEEPS}WorkingDirectory=/srv/{name}\n"
    write(files)
    first, second = fleet.others(fleet.agreed())
    create()
    everywhere("systemctl enable tick.timer follow srv-web.mount srv-db.mount")
    move("web", first)
    runs_on(first, "tick.timer")
    prints(first, "cat /run/tick", "Cluster  web")
    eventually(
        "followers follow",
        lambda: [m for m in fleet.machines if m.is_active("follow")] == fleet.others(first),
        within=15,
    )
    gates = "db-user.service.d/zz-electd.conf\nweb-user.service.d/zz-electd@web.conf\n"
    prints(first, f"cd {UNITS}; ls *-user.service.d/*", gates)
    runs_on(first, "web-user")

    check = '[Ready]\nCommand=test "$ELECTD_INSTANCE" = web -a -S "$ELECTD_SOCKET" -a ! -e /run/sick\n'
    for machine in fleet.machines:
        machine.write("/etc/electd@web/electd.conf.d/check.conf", check)
    everywhere("systemctl reload electd@web")
    electctl(first, "--instance web check --once")
    electctl(first, "--all wait-ready --timeout 30s")
    everywhere("touch /run/sick", fleet.others(second))
    runs_on(second, "tick.timer", within=30)
    prints(first, "electctl --instance web doctor", "'electctl --instance web check --once'")
    everywhere("rm -f /run/sick")

    for unit in ("electd", "electd-switch", "electd-guard", "electd-check"):
        names = (unit, f"{unit}@web")
        shown = [first.show(name, "Slice", "User", "CPUWeight", "StateDirectory") for name in names]
        rated = [first.run("systemd-analyze", "security", name, check=True).stdout.split()[-3] for name in names]
        assert shown[0] == shown[1] and rated[0] == rated[1], f"{unit}: {shown}, {rated}"
    prints(first, "stat -c %U:%a /var/lib/electd@web /run/electd@web", "electd:700\nelectd:2755")
    # As the manual says, instances are no security boundary.
    first.run("runuser", "-u", "electd", "--", "electctl", "--all", "undrain", check=True)

    keys = [first.root / f"etc/{name}/cluster.key" for name in ("electd", "electd@web")]
    before = [key.read_text() for key in keys]
    electctl(first, "--instance web key rotate")
    assert [key.read_text() in before for key in keys] == [True, False], "the wrong key file has changed"


@pytest.mark.case
def guard_of_an_instance():
    """with a broken configuration, the guard of an instance kills its own job in time, and no other"""
    write({"web.service": SLEEPS + INSTALL})
    leader = fleet.agreed()
    lines = fleet.job_lines(leader)
    create()
    everywhere("systemctl enable web")
    move("web", leader)
    runs_on(leader, "web")
    leader.write("/etc/electd@web/electd.conf.d/wrong.conf", "Wrong\n")
    everywhere("systemctl restart electd-guard@web; systemctl kill -s STOP electd@web electd-switch@web", [leader])
    eventually("another host runs the job", lambda: any(m.is_active("web") for m in fleet.others(leader)), within=15)
    assert leader.run("pgrep", "-fx", "sleep 9999").returncode == 1, "the job runs twice"
    prints(leader, "journalctl -u electd-guard@web", "killed web.service")
    fleet.job_went_on(leader, lines)


@pytest.mark.case
def commands_select_instances():
    """mistakes never reach the default cluster, and work on a host continues after an error in one cluster"""
    first = fleet.machines[0]
    assert "instance" not in electctl(first, "status"), "a user with one cluster meets the word"
    token = create("api")
    everywhere("cp -a /etc/electd@api /etc/electd@api.bak", [first])
    for words, code, text in (
        ("--instance apj leave", 69, "has no instance apj"),
        ("--instance apj is-leader", 69, "has no instance apj"),
        ("--instance web create", 2, "--port"),
        ("--instance web create --port 7379", 5, "the instance api uses"),
        ("--instance web join", 5, "--instance api"),
        ("join", 5, "--instance api"),
        ("--all key rotate", 2, "--instance"),
        ("--all status", 0, "Cluster  api"),
        ("--instance api create --port 7379", 0, "'electctl --instance api join'"),
    ):
        said = electctl(first, words, code, given=token)
        assert text in said, f"electctl {words} says: {said}"
    assert not (first.root / "etc/electd@web").exists(), "a refused command has left files"
    note = "electctl: this does not cover api; add --instance api or --all\n"
    for words in ("status", "job", "members", "settings", "history", "token", "resume", "set jobs=on"):
        done = first.run("electctl", *words.split())
        assert done.stderr.endswith(note) and "api" not in done.stdout.split(), done
    for words in ("leader", "is-leader", "members --up", "job --quiet", "status --json", "--instance default job"):
        assert first.run("electctl", *words.split()).stderr == "", words
    prints(first, "electctl ok-to-stop | tail -n 1", "VERDICT: this host may be stopped")
    everywhere("systemctl stop electd@api", [fleet.machines[1]])
    said = first.run("electctl", "ok-to-stop").stdout
    assert said.endswith("\nVERDICT: do not stop this host (see api)\n"), said
    assert "\nthis host may be stopped" not in said, said
    everywhere("systemctl start electd@api; electctl wait-ready --timeout 30s", [fleet.machines[1]])
    for words in ("drain h1", "drain --json", "--instance default drain", "drain --socket /run/electd/electd.sock"):
        electctl(first, words)
        assert "drained" not in electctl(first, "--instance api members"), f"{words} has drained another cluster"
        electctl(first, "undrain")

    everywhere("systemctl stop electd@api", [first])
    assert "electctl: api: " in electctl(first, "wait-ready --timeout 3s", code=124), "half a host counts as back"
    everywhere("systemctl start electd@api; electctl wait-ready --timeout 30s; systemctl stop electd", [first])
    assert "is drained" in electctl(first, "drain", code=69), "an error ends the work"
    everywhere("systemctl start electd; electctl --all wait-ready; electctl --all undrain", [first])
    prints(first, "cd /etc/electd@api; electctl doctor --config electd.conf", "/etc/electd@api/cluster.key")
    assert "not in the cluster api, only in default" in electctl(first, "--instance api leave --force --yes")
    assert "instance" not in electctl(first, "status"), "the instance is still listed"
    left = first.run("systemctl", "list-units", "--state=running", "--no-legend", "*@api*").stdout
    assert not left, f"these units still run: {left}"


@pytest.mark.case
def witness_of_two_clusters():
    """a host without a default cluster is a witness of two others; a purge leaves nothing but its gates"""
    witness = fleet.client
    witness.switch_on()
    leader = fleet.agreed()
    token = create()
    fleet.install(witness)
    electctl(witness, "--instance web join --witness", given=token)
    electctl(witness, "--instance lab join --witness --port 7380", given=electctl(leader, "token"))
    said = electctl(witness, "--all status")
    assert re.findall(r"Cluster +(\w+)", said) == ["lab", "web"], said
    for words in ("status", "job", "is-leader", "set jobs=off"):
        assert "not in the default cluster, only in lab, web" in electctl(witness, words, code=69), words

    witness.write(f"{UNITS}/web.service", SLEEPS + INSTALL)
    everywhere("dpkg -r electd; systemctl daemon-reload; systemctl start web", [witness])
    assert not witness.is_active("web"), "the unit has lost its gate"
    assert witness.run("pgrep", "elect").returncode == 1, "a service has outlasted its package"
    fleet.install(witness)
    assert witness.is_active("electd@web") and witness.is_active("electd@lab"), "an instance has not returned"
    everywhere("cp -a /etc/electd@web /etc/electd@web.bak", [witness])
    units = witness.run("electctl", "--instance-units").stdout.split()
    assert units == ["electd@lab.service", "electd@web.service"], f"an installer would enable {units}"
    everywhere("dpkg -P electd && test -s /etc/electd@web.bak/cluster.key && rm -r /etc/electd@web.bak", [witness])
    left = witness.run("find", "/etc", "/run", "/var/lib", "-name", "*electd*@*").stdout
    assert left.split() == [f"{UNITS}/web.service.d/zz-electd@web.conf"], f"the purge leaves {left}"


@pytest.mark.case
@pytest.mark.services(lab="recipes")
def nginx_and_redis_fail_independently():
    """faults of Redis's instance never touch nginx; both survive an upgrade, a power cut and a reboot of all hosts"""
    h1, h2, h3 = fleet.machines
    jobs = {"web": ("nginx", ADDRESS), "cache": ("redis-server", "10.88.0.102")}

    def answer():
        prints(fleet.client, f"curl -sm1 http://{ADDRESS}/", "nginx")
        prints(fleet.client, "timeout 1 redis-cli -h 10.88.0.102 ping", "PONG")

    def place(name, machines=fleet.machines):
        unit, address = jobs[name]
        host = eventually(f"{unit} runs", lambda: next((m for m in machines if m.is_active(unit)), None), within=90)
        runs_on(host, unit)
        there_alone(host, address=address)
        return host

    everywhere("systemctl disable --now redis-server")
    everywhere(r"printf 'bind *\nprotected-mode no\n' >>/etc/redis/redis.conf")
    for port, (name, (unit, address)) in enumerate(jobs.items(), 7379):
        create(name, port)
        everywhere(f"systemctl add-wants electd-leader@{name}.target {unit} electd-address@{address}-24")
    assert place("web") is h1, "the first host does not lead"
    nginx = invocations(h1, "nginx", ADDRESS_UNIT)
    with Holders(fleet.machines, ADDRESS) as web, Holders(fleet.machines, jobs["cache"][1]):
        for machine in (h2, h3, h1):
            move("cache", machine)
            place("cache", [machine])
            answer()
        everywhere("systemctl kill -s STOP electd@cache electd-switch@cache", [h1])
        place("cache", [h2, h3])
        move("cache", h1)
        place("cache", [h1])

        def crash():
            h1.run("systemctl", "kill", "-s", "KILL", "redis-server")
            time.sleep(1)
            return h2.is_active("redis-server") or h3.is_active("redis-server")

        eventually("the crash loop moves Redis", crash, within=90)
        host = place("cache", [h2, h3])
        redis = invocations(host, "redis-server")
        services = [f"electd{part}@{name}" for part in ("", "-switch", "-guard") for name in jobs]
        with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
            later = next_release(fleet.package, directory)
            for machine in fleet.machines:
                before = set(invocations(machine, *services))
                fleet.install(machine, later)
                assert len(set(invocations(machine, *services)) - before) == 6, "an old program still runs"
        answer()
        assert invocations(host, "redis-server") == redis, "the upgrade has restarted Redis"
        assert invocations(h1, "nginx", ADDRESS_UNIT) == nginx and not web.removals(h1), "nginx was disturbed"
    h1.cut()
    place("web", [h2, h3])
    answer()
    for machine in (h2, h3):
        machine.reboot()
    h1.boot()
    for name in jobs:
        place(name)
    answer()


@pytest.mark.case
def advice_for_a_missing_address():
    """what electd suggests for a forgotten virtual IP attaches it to the instance"""
    write({"web.service": SLEEPS + INSTALL})
    host = fleet.agreed()
    other = fleet.others(host)[0]
    create()
    everywhere("systemctl enable web")
    everywhere(f"systemctl add-wants electd-leader@web.target {ADDRESS_UNIT}", fleet.others(host))
    move("web", other)
    move("web", host)
    prints(host, "electctl --instance web job", "the virtual IP is on no host")
    advice = electctl(host, "--instance web job --json", code=3)
    target, line = re.search(r"'systemctl edit (\S+)' there and add (\S+) to", advice).groups()
    edit(host, target, f"[Unit]\n{line}\n")
    there_alone(host, address=ADDRESS)
    move("web", other)
    there_alone(other, address=ADDRESS)


@pytest.mark.case
def address_in_the_wrong_cluster():
    """the doctor notices an instance's virtual IP that `systemctl enable` has attached to the default cluster"""
    write({"web.service": SLEEPS + INSTALL})
    create()
    everywhere(f"systemctl disable --now job; systemctl enable --now web {ADDRESS_UNIT}")
    host = fleet.others(fleet.agreed())[0]
    prints(host, "electctl doctor", "while web.service of the cluster web has no virtual IP")
    everywhere(f"systemctl disable --now {ADDRESS_UNIT}")
    for machine in fleet.machines:
        edit(machine, "electd-leader@web.target", f"[Unit]\nWants={ADDRESS_UNIT}\n")
    move("web", host)
    there_alone(host, address=ADDRESS)
    assert "has no virtual IP" not in host.run("electctl", "doctor").stdout

    follower = fleet.others(host)[0]
    everywhere(f"ip address add {ADDRESS}/32 dev eth0", [follower])
    prints(follower, "electctl --instance web doctor --json", "address-floating")


@pytest.mark.case
def template_timer_of_an_instance():
    """the service of a timer runs on the instance's leader, although the template names the default cluster"""
    timer = "[Timer]\nOnCalendar=*:*:*\nAccuracySec=1ms\n" + IN_DEFAULT
    write({"backup@.timer": timer, "backup@.service": SLEEPS})
    create()
    everywhere("systemctl add-wants electd-leader@web.target backup@web.timer")
    for machine in fleet.others(fleet.agreed()):
        move("web", machine)
        runs_on(machine, "backup@web")


@pytest.mark.case
def labels_of_an_instance():
    """a label that quotes a command is printed as it was set"""
    create()
    host = fleet.machines[0]
    value = "run 'systemctl stop electd' first"
    host.run("electctl", "--instance", "web", "set", host.name, f"label=hint={value}", check=True)
    prints(host, "electctl --instance web members --json", value)


@pytest.mark.case
def maintenance_with_an_instance():
    """stopping the daemons, as for a downgrade, moves both jobs away from a host, which can then return"""
    write({"web.service": SLEEPS + INSTALL})
    host = fleet.agreed()
    create()
    everywhere("systemctl enable web")
    move("web", host)
    runs_on(host, "web")
    everywhere("electctl ok-to-stop --wait --timeout 1min && systemctl stop electd electd@web", [host])
    for unit in ("job", "web"):
        assert not host.is_active(unit), f"{unit} still runs"
        eventually(
            f"{unit} has moved",
            lambda unit=unit: any(other.is_active(unit) for other in fleet.others(host)),
            within=15,
        )
    everywhere("systemctl start electd electd@web && electctl wait-ready --timeout 1min", [host])
