"""How the agent on the host finds and reaches a website, with a real server on loopback and a scripted resolver."""

import asyncio
import contextlib
import socket
import threading

import pytest

from holdfast.observer import host_loop
from holdfast.observer.agent.web import exchange
from holdfast.observer.host_loop import HostLoop
from support.tests.journeys.lab import WITHIN_S
from support.tests.journeys.shop import ShopResponse, running_shop


class Site:
    """shop.test as this machine sees it."""

    def __init__(self, port):
        self.port, self.loop = port, HostLoop()
        self.addresses, self.error, self.lookups = [(socket.AF_INET, ("127.0.0.1", port))], 0, 0
        self.answering = threading.Event()
        self.answering.set()

    def getaddrinfo(self, *_):
        self.lookups += 1
        self.answering.wait()
        if self.error:
            raise socket.gaierror(self.error, "no address")
        return [(family, socket.SOCK_STREAM, socket.IPPROTO_TCP, "", address) for family, address in self.addresses]

    def ask(self):
        reply = self.loop.run_until_complete(exchange(f"http://shop.test:{self.port}/", "GET", {}, None, 10, 10))
        return reply.status or reply.error

    def comes_to(self, wanted):
        until = self.loop.time() + WITHIN_S
        while wanted not in str(self.ask()) and self.loop.time() < until:
            self.loop.run_until_complete(asyncio.sleep(0.001))
        return wanted in str(self.ask())


@pytest.fixture
def site(monkeypatch):
    with running_shop() as shop:
        shop.pages = {"GET /": ShopResponse()}
        fake_site = Site(shop.port)
        monkeypatch.setattr(socket, "getaddrinfo", fake_site.getaddrinfo)
        monkeypatch.setattr(host_loop, "_FRESH_S", 0.0)
        yield fake_site
        fake_site.answering.set()
        fake_site.loop.run_until_complete(fake_site.loop.shutdown_default_executor())
        fake_site.loop.close()


def test_a_hanging_resolver_is_not_an_outage_and_is_queried_once(site):
    assert site.ask() == 200
    site.answering.clear()
    before = site.lookups
    assert [site.ask() for _ in range(5)] == [200] * 5
    assert site.lookups <= before + 1


def test_a_resolver_timeout_is_reported_with_its_errno(site, monkeypatch):
    assert site.ask() == 200
    site.answering.clear()
    assert site.ask() == 200
    monkeypatch.setattr(host_loop, "_STALE_S", -1.0)
    assert f"[Errno {socket.EAI_AGAIN}]" in site.ask()


def test_a_deleted_dns_name_is_reported_and_can_resolve_again(site):
    assert site.ask() == 200
    site.error = socket.EAI_NONAME
    assert site.comes_to("no address")
    site.error = 0
    assert site.comes_to("200")


def test_a_changed_address_is_followed(site):
    assert site.ask() == 200
    site.addresses = [(socket.AF_INET, ("127.0.0.2", site.port))]
    assert site.comes_to("not connected")


def test_ipv6_that_drops_every_packet_is_passed_over_as_by_a_browser(site):
    with contextlib.ExitStack() as stack:
        full = stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
        for _ in range(3):  # the kernel drops a SYN when the backlog is full
            (waiting := stack.enter_context(socket.socket())).setblocking(False)
            waiting.connect_ex(full.getsockname())
        site.addresses.insert(0, (socket.AF_INET6, ("::ffff:127.0.0.1", full.getsockname()[1], 0, 0)))
        assert site.ask() == 200
