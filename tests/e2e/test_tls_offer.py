# SPDX-License-Identifier: Apache-2.0
"""What the TLS servers offer: Alertmanager's web server, its gossip, and vmalert's web server.

The expected sets are those of a server with Go 1.26's crypto/tls, without its post-quantum groups.
"""

import contextlib
import json
import os
import shutil
import socket
import ssl
import unittest

import certificates
from certificates import ROOT, key_file, leaf, pem_file
from harness import Process, World, under_load, wait_for
from tls_offer import P256, P384, P521, SUITES, TLS10, TLS11, TLS12, TLS13, X25519, Offer

CIPHERS = ("AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305_SHA256", "AES_128_CBC_SHA", "AES_256_CBC_SHA")
RSA = dict(zip((0xc02f, 0xc030, 0xcca8, 0xc013, 0xc014), ("TLS_ECDHE_RSA_WITH_" + cipher for cipher in CIPHERS)))
ECDSA = dict(zip((0xc02b, 0xc02c, 0xcca9, 0xc009, 0xc00a), ("TLS_ECDHE_ECDSA_WITH_" + cipher for cipher in CIPHERS)))
TLS13_SUITES = [0x1301, 0x1302, 0x1303]
FALLBACK = 0x5600  # RFC 7507

PKCS1, PSS, ECDSA_SHA2, ED25519 = [0x401, 0x501, 0x601], [0x804, 0x805, 0x806], [0x403, 0x503, 0x603], [0x807]
NOT_IN_GO = [0x808, 0x809, 0x80a, 0x80b]  # for Ed448 and RSA-PSS keys

# Each key exchange has ciphers that the other lacks, and CBC comes first.
MIXED = [RSA[0xc014], ECDSA[0xc009], RSA[0xcca8], ECDSA[0xc02c]]


@unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
class Offers(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def install(self, key):
        """Writes or replaces the servers' certificate and key."""
        for name, source in ("server.crt", pem_file(leaf(key=key))), ("server.key", key_file(key)):
            os.replace(shutil.copy(source, self.path("new")), self.path(name))

    def path(self, name):
        return os.path.join(self.world.folder, name)

    def start(self, key, vmalert_flags=None, **settings):
        """Starts the servers with these settings. vmalert is left out unless it has flags for them."""
        self.install(key)
        cert_file, key_path = self.path("server.crt"), self.path("server.key")
        config = self.world.write("tls.yml", json.dumps({"tls_server_config": {"cert_file": cert_file, "key_file": key_path,
                                                                               **settings}}))
        am = self.world.alertmanager("am", "route: {receiver: a}\nreceivers: [{name: a}]",
                                     flags=["--web.config.file=" + config, "--cluster.tls-config=" + config])
        programs, addresses = [am], {"web": am.address, "gossip": am.gossip}
        if vmalert_flags is not None:
            programs.append(self.world.vmalert("v", "groups: []", "127.0.0.1:9", ["127.0.0.1:9"], flags=[
                "-tls", "-tlsCertFile=" + cert_file, "-tlsKeyFile=" + key_path, *vmalert_flags]))
            addresses["vmalert"] = programs[-1].address
        for program in programs:
            Process.start(program)  # without the probe in plain HTTP
        self.offers = {name: Offer(address) for name, address in addresses.items()}
        wait_for("the listeners", lambda: all(offer.versions() for offer in self.offers.values()), alive=programs)

    def check(self, expected, probe):
        self.assertEqual({name: probe(offer) for name, offer in self.offers.items()}, dict.fromkeys(self.offers, expected))

    def test_defaults(self):
        self.start("rsa", [])
        self.check([TLS13, TLS12], Offer.versions)
        for key, suites, tls12_signatures, tls13_signatures in (
                ("rsa", RSA, PKCS1 + PSS, PSS), ("leaf", ECDSA, ECDSA_SHA2, [0x403]), ("ed25519", ECDSA, ED25519, ED25519)):
            with self.subTest(key):
                self.install(key)
                self.check(TLS13_SUITES, lambda offer: offer.suites(TLS13))
                self.check(list(suites), lambda offer: offer.suites(TLS12))
                self.check([X25519, P256, P384, P521], lambda offer: offer.groups(TLS13))
                self.check([X25519, P256, P384, P521], lambda offer: offer.groups(TLS12))
                self.check(tls13_signatures, lambda offer: offer.signatures(TLS13))
                self.check(tls12_signatures, lambda offer: offer.signatures(TLS12))
                self.check(None, lambda offer: offer.hello(TLS12, signatures=[]))  # that would mean SHA-1

    def test_suites_are_exact_and_follow_a_replaced_key(self):
        self.start("rsa", ["-tlsCipherSuites=" + ",".join(MIXED), "-tlsMinVersion=TLS10"], cipher_suites=MIXED,
                   min_version="TLS10", prefer_server_cipher_suites=False)
        for key, aead, cbc in ("rsa", 0xcca8, 0xc014), ("leaf", 0xc02c, 0xc009):
            with self.subTest(key):
                self.install(key)
                self.check(TLS13_SUITES, lambda offer: offer.suites(TLS13))
                self.check([aead, cbc], lambda offer: offer.suites(TLS12))
                self.check([cbc], lambda offer: offer.suites(TLS11))
                self.check([cbc], lambda offer: offer.suites(TLS10))

    def test_a_list_of_suites_keeps_the_protection_against_downgrades(self):
        self.start("rsa", ["-tlsCipherSuites=" + RSA[0xc030]], cipher_suites=[RSA[0xc030]])
        self.check(b"DOWNGRD\1", lambda offer: offer.hello(TLS12).random[24:])  # RFC 8446 §4.1.3
        self.check(None, lambda offer: offer.hello(TLS12, suites=[*SUITES, FALLBACK]))

    def test_a_list_without_a_suite_for_the_key_leaves_only_tls_13(self):
        listed = ["TLS_AES_128_GCM_SHA256", RSA[0xc02f]]
        self.start("leaf", ["-tlsCipherSuites=" + ",".join(listed)], cipher_suites=listed)
        self.check([TLS13], Offer.versions)
        self.check(TLS13_SUITES, lambda offer: offer.suites(TLS13))

    def test_old_versions(self):
        self.start("rsa", min_version="TLS10", max_version="TLS11")
        self.check([TLS11, TLS10], Offer.versions)
        self.check([0xc013, 0xc014], lambda offer: offer.suites(TLS10))

    def test_only_tls_13(self):
        self.start("rsa", ["-tlsMinVersion=TLS13", "-tlsCipherSuites=" + RSA[0xc013]], min_version="TLS13",
                   cipher_suites=[RSA[0xc013]])
        self.check([TLS13], Offer.versions)
        self.check(TLS13_SUITES, lambda offer: offer.suites(TLS13))

    def test_curves(self):
        self.start("rsa", curve_preferences=["CurveP384", "X25519"])
        self.check([P384, X25519], lambda offer: offer.groups(TLS13))
        self.check([P384, X25519], lambda offer: offer.groups(TLS12))
        self.check(None, lambda offer: offer.hello(TLS12, groups=[]))  # that would mean P-256

    def test_signatures_of_clients(self):
        ca_file = pem_file(ROOT)
        self.start("rsa", ["-mtls", "-mtlsCAFile=" + ca_file], client_auth_type="RequireAndVerifyClientCert",
                   client_ca_file=ca_file)
        self.check({*PKCS1, *PSS, *ECDSA_SHA2, *ED25519, *NOT_IN_GO}, lambda offer: set(offer.hello(TLS12).client_signatures))

    def test_every_listed_suite_serves_requests(self):
        listed = [*RSA.values(), *ECDSA.values()]
        self.start("rsa", ["-tlsCipherSuites=" + ",".join(listed)], cipher_suites=listed)
        del self.offers["gossip"]
        names = {suite["id"] & 0xffff: suite["name"] for suite in certificates.context([leaf()]).get_ciphers()}
        for key, suites in ("rsa", RSA), ("leaf", ECDSA):
            self.install(key)
            for suite in suites:
                with self.subTest(suites[suite]):
                    tls = client(leaf(), ciphers=names[suite], maximum_version=ssl.TLSVersion.TLSv1_2)
                    self.check(b"200", lambda offer, tls=tls: status(offer.address, tls))

    def test_keys_of_clients(self):
        self.start("leaf", client_auth_type="RequireAnyClientCert")
        for key, is_good in {"rsa-1024": True, "p-224": True, "ed25519": True, "rsa-512": False, "p-192": False,
                             "rsa-8200": False, "rsa-long-exponent": False}.items():
            with self.subTest(key):
                tls = client(leaf(key=key), maximum_version=ssl.TLSVersion.TLSv1_2)  # the handshake has the verdict
                self.check(is_good, lambda offer, tls=tls: completes_handshake(offer.address, tls))
        web = self.offers["web"].address
        self.assertEqual(status(web, client(leaf(key="rsa"), minimum_version=ssl.TLSVersion.TLSv1_3)), b"200")
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            self.assertEqual(status(web, client(leaf(key="rsa-long-exponent"), minimum_version=ssl.TLSVersion.TLSv1_3)), b"")

    def test_a_weak_key_fails_the_start(self):
        for key in "rsa-512", "p-192":
            with self.subTest(key):
                code, log = self.world.run(key, [
                    self.world.program("vmalert"), "-rule=" + self.world.write("rules.yml", "groups: []"), "-notifier.blackhole",
                    "-datasource.url=http://127.0.0.1:9", "-httpListenAddr=127.0.0.1:0", "-tls",
                    "-tlsCertFile=" + pem_file(leaf(key=key)), "-tlsKeyFile=" + key_file(key)])
                self.assertEqual(code, 255)
                self.assertIn(f"tls: insecure key of {key[-3:]} bits", log)


def client(certificate, **options):
    return certificates.context([certificate], ssl.PROTOCOL_TLS_CLIENT, check_hostname=False, verify_mode=ssl.CERT_NONE,
                                **options)


def completes_handshake(address, tls):
    with socket.create_connection(address.split(":"), under_load(20)) as plain:
        try:
            tls.wrap_socket(plain).close()
        except (ssl.SSLError, ConnectionError):
            return False
    return True


def status(address, tls):
    with socket.create_connection(address.split(":"), under_load(20)) as plain, tls.wrap_socket(plain) as connection:
        connection.sendall(b"GET /-/healthy HTTP/1.0\r\n\r\n")
        return connection.recv(4096)[9:12]


if __name__ == "__main__":
    unittest.main()
