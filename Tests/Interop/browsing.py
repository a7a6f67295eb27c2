# SPDX-License-Identifier: Apache-2.0
"""The page in a real browser, driven by WebDriver."""

import asyncio
import os
import signal
import subprocess

import electd.aio
import pytest

from harness.interop.browser import chromium
from harness.interop.servers import SERVERS, Site, ask, free_port, running
from harness.pages import example
from harness.waiting import eventually


def pictures(one, name):
    """Saves pictures of the page in the directory ELECTD_PICTURES, if it is set."""
    directory = os.environ.get("ELECTD_PICTURES")
    if not directory:
        return
    for kind, width, is_dark in (("light", 1100, False), ("dark", 1100, True), ("phone", 390, False)):
        one.show(width, is_dark)
        one.picture(f"{directory}/{name}-{kind}.png")


@pytest.mark.case
def the_page_follows_by_itself():
    """the page shows the next leader without a reload, fits a phone, and loads nothing from other hosts"""
    with Site() as site, chromium(site) as one:
        watched = site.cluster.others(site.leader)[0]
        one.open(f"http://127.0.0.1:{site.port(watched)}/")
        one.run("window.isTheSame = true")
        eventually("the leader", lambda: one.text("#leader") == f"{site.leader.name} leads")
        eventually("the links", lambda: one.run("return document.querySelectorAll('.trip').length") == 3)
        eventually("round trips", lambda: "both ways" in one.text("#map-text"))
        eventually("the lease", lambda: "ms left" in one.text("#left"))
        old, epoch = site.leader, site.leader.page().epoch
        old.kill()
        site.leader = site.cluster.agreed(site.cluster.others(old), above=epoch)
        eventually("the next leader", lambda: one.text("#leader") == f"{site.leader.name} leads")
        assert one.run("return window.isTheSame"), "the page was loaded again"
        eventually("the change in the history", lambda: f"epoch {epoch + 1}" in one.text("#past"))
        assert "the lease of the previous leader expired" in one.text("#past .change"), one.text("#past")
        eventually("the host that is down", lambda: "down" in one.text("#hosts"))
        one.show(390)
        wide = one.run("return document.documentElement.scrollWidth")
        assert wide <= 390, f"the page is {wide} pixels wide on a phone"
        loaded = one.run("return performance.getEntriesByType('resource').map(e => new URL(e.name).host)")
        assert set(loaded) == {f"127.0.0.1:{site.port(watched)}"}, f"loaded from {set(loaded)}"


@pytest.mark.case
def the_page_shows_names_as_text():
    """HTML in a label is shown as text, and a name of 63 bytes fits"""
    long = "a-name-of-63-bytes." + 44 * "x"
    with Site(names=["db1", "db2", long]) as site, chromium(site) as one:
        evil = "<script>window.isHit = true</script><img src=x onerror='window.isHit = true'>"
        code, text = site.leader.electctl("set", site.leader.name, f"label=note={evil}")
        assert code == 0, f"electctl set: {text}"
        one.open(f"http://127.0.0.1:{site.port(site.leader)}/")
        eventually("the label", lambda: evil in (one.text("#hosts") or ""))
        assert not one.run("return window.isHit"), "the label was run"
        assert one.run("return document.querySelectorAll('main img, main script').length") == 0, "HTML"
        assert long in one.text("#hosts"), "the long name is cut"
        eventually("round trips", lambda: "both ways" in one.text("#map-text"))
        pictures(one, "names")
        one.show(390)
        wide = one.run("return document.documentElement.scrollWidth")
        assert wide <= 390, f"the page is {wide} pixels wide on a phone"


@pytest.mark.case
def the_page_shows_each_outage():
    """healthy, one host down, no quorum and a hung electd each look different, and nothing old is shown as true"""
    with Site(election="Lease=3s", names=["db1", "db2", "db3"]) as site, chromium(site) as one:
        host, (second, third) = site.leader, site.cluster.others(site.leader)
        address = f"http://127.0.0.1:{site.port(host)}/"

        def shows(name, headline, verdict, states, links):
            def look():
                seen = one.run("return [...document.querySelectorAll('#hosts li')].map(card => card.className)")
                words = one.text("#leader") == headline and verdict in one.text("#verdict")
                return words and sorted(seen) == states and one.text("#map-text").startswith(links)

            eventually(name, look, within=60)
            pictures(one, name)
            return one.run("return getComputedStyle(document.querySelector('#top')).backgroundColor")

        one.open(address)
        colours = {shows("healthy", f"{host.name} leads", "is healthy", ["leads", "up", "up"], "Every link")}
        assert "does not run" not in one.text("#hosts"), "a cluster without a job has a warning"
        third.kill()
        eventually("the history says since when", lambda: f"{third.name} down" in one.text("#past"))
        eventually("the card of that host", lambda: one.text("#hosts .down .small") == "Run 'electctl doctor' there.")
        colours.add(shows("down", f"{host.name} leads", "no other host may", ["down", "leads", "up"], "Dotted"))
        second.kill()
        colours.add(shows("no-quorum", "No leader known here", "no quorum", ["down", "silent", "up"], "Dotted"))
        assert "may still have" in one.text("#advice"), one.text("#top")
        assert "\n\nonly if" in one.text("#advice"), "the last resort reads as a condition of the first remedy"
        assert len(colours) == 3, f"the head has the colours {colours}"
        second.start()
        third.start()
        eventually("the transfer", lambda: host.electctl("transfer", "--to", host.name)[0] == 0)
        eventually("health", lambda: f"{host.name} leadsthe cluster is healthy" in one.text("#top"))
        host.send(signal.SIGSTOP)
        shows("hung", "Leader unknown", "electd does not answer", ["unknown"] * 3, "Dotted")
        assert "leads" not in one.text("main") + one.text("title"), one.text("main")
        one.open(address)
        eventually("the same after a reload", lambda: one.text("#leader") == "Leader unknown")


@pytest.mark.case
def the_page_shows_long_round_trips():
    """a round trip between continents is written without an exponent"""
    slow_links = """
        const text = Response.prototype.text;
        Response.prototype.text = async function () {
            return (await text.call(this)).replace(/("round_trip_ns":)[0-9]+/g, "$1 123000000");
        };
    """
    with Site() as site, chromium(site) as one:
        one.command("Page.addScriptToEvaluateOnNewDocument", source=slow_links)
        one.open(f"http://127.0.0.1:{site.port(site.leader)}/")
        eventually("the round trip", lambda: one.text(".trip") == "120 ms")


@pytest.mark.case
def the_page_shows_readiness():
    """a statement from Python reaches the page and the metric of the alert"""
    with Site(election="Lease=3s\n[Ready]\nProgram=app") as site, chromium(site) as one:
        host = site.cluster.others(site.leader)[0]
        for other in site.cluster.others(host):
            assert electd.set_ready("app", duration=600, socket=other.socket), "a listed name does not count"
        assert not electd.set_ready("other", socket=host.socket), "any name counts"
        asyncio.run(electd.aio.set_ready("app", False, reason="the cache is cold", duration=600, socket=host.socket))
        one.open(f"http://127.0.0.1:{site.port(host)}/")
        eventually("the verdict", lambda: f"{host.name} is not ready" in one.text("#verdict"))
        eventually("the reason", lambda: "the cache is cold" in one.text("#hosts"))
        assert "\nelectd_ready 0\n" in site.ask(host, "/metrics")[2], "no metric"
        pictures(one, "unready")
        electd.set_ready("app", duration=600, socket=host.socket)
        eventually("health", lambda: "is healthy" in one.text("#verdict"))


@pytest.mark.case
def the_page_gives_each_reason():
    """each change of the leader has its true reason, on the page of the new leader and of a follower"""
    with Site(election="Lease=2s\n[Ready]\nProgram=app") as site, chromium(site) as one:
        cluster = site.cluster

        def set_ready(host, is_ready=True):
            electd.set_ready("app", is_ready, reason="cold", duration=600, socket=host.socket)

        def command(host, *words):
            eventually(words, lambda: host.electctl(*words)[0] == 0)

        def start(host):
            host.start()
            eventually("a follower", lambda: host.electctl("status")[0] == 0)
            set_ready(host)

        def change():
            """Waits until any host can lead. Returns the leader, its epoch, and a follower."""
            leader = cluster.agreed()
            eventually("health", lambda: not (now := leader.status()).get("unready") and all(m["up"] for m in now["members"]))
            return leader, leader.page().epoch, cluster.others(leader)[0]

        def shows(reason):
            """Checks the reason of the first change since `change`."""
            cluster.agreed(cluster.others(old), above=epoch)
            texts = "return [...document.querySelectorAll('#past .change p')].map(line => line.textContent)"
            for host in cluster.others(old):
                one.open(f"http://127.0.0.1:{site.port(host)}/")
                eventually("the change", lambda: f"epoch {epoch + 1}" in one.text("#past"))
                seen = [line for line in one.run(texts) if line]
                (found,) = [why for what, why in zip(seen[::2], seen[1::2]) if what.endswith(f"epoch {epoch + 1}")]
                assert found == reason, f"{host.name} says: {found}"

        for host in cluster.hosts:
            set_ready(host)
        old, epoch, other = change()
        set_ready(old, False)
        shows("the previous leader was not ready: Program=app: cold")
        set_ready(old)

        old, epoch, other = change()
        command(other, "transfer")
        shows(f"an operator changed the leader, on {other.name}")

        old, epoch, other = change()
        command(other, "drain", old.name)
        shows(f"the previous leader was drained, on {other.name}")
        command(other, "undrain", old.name)

        old, epoch, other = change()
        old.send(signal.SIGTERM)
        old.ended()
        shows("electd was stopped on the previous leader")
        start(old)

        old, epoch, other = change()
        command(other, "pause", "--for", "1h")
        old.kill()
        eventually("no leader", lambda: other.status()["cause"] == "paused")
        command(other, "resume")
        shows(f"the lease of the previous leader expired, and an operator on {other.name} ended the pause")
        start(old)

        old, epoch, other = change()
        command(other, "set", "preempt-after=500ms")
        command(other, "set", other.name, "priority=200")
        shows("it has a higher priority")


@pytest.mark.case
@pytest.mark.example("electd-http.8", "location ")
def the_page_works_behind_nginx():
    """behind nginx with TLS the page gets its events, and connects again after electd-http was away"""
    with Site(election="Lease=3s") as site, chromium(site) as one:
        host, port, place = site.leader, free_port(), site.cluster.directory
        make = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=t -keyout key -out cert"
        subprocess.run(make.split(), cwd=place, check=True, capture_output=True)
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (place / "nginx.conf").write_text(
            f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {paths}"
            f"server {{ listen 127.0.0.1:{port} ssl; ssl_certificate cert; ssl_certificate_key key;"
            + example("electd-http.8", "location ").replace("7378", str(site.port(host)))
            + "}}"
        )
        with running(SERVERS / "usr/sbin/nginx", "-p", place, "-c", "nginx.conf", "-e", "stderr", log=place / "log"):
            eventually("nginx", lambda: ask(port, "/"))
            one.open(f"https://127.0.0.1:{port}/electd/")
            eventually("the lease", lambda: "ms left" in one.text("#left"))
            site.stop_serving(host)
            eventually("the warning", lambda: one.text("#verdict") == "No connection to electd-http")
            eventually("an error for the stream", lambda: "GET /electd/events" in refusals(place / "log"))
            site.serve(host)
            eventually("the lease again", lambda: "ms left" in one.text("#left"))
            assert one.text("#leader") == f"{host.name} leads", one.text("#top")


def refusals(log):
    return "".join(line for line in log.read_text().splitlines() if "Connection refused" in line)
