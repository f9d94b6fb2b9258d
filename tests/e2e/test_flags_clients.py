# SPDX-License-Identifier: Apache-2.0
"""The credentials and TLS flags of each HTTP client of vmalert, and of the linter's datasource."""

import base64
import ssl
import unittest
import urllib.parse

from certificates import GOOD, HOST, ROOT, context, key_file, leaf, pem_file
from flag_case import ALERT, FlagCase, Mock, rule_file
from harness import STALL_SECONDS

URL_FLAGS = {"datasource": "url", "notifier": "url", "remoteRead": "url", "remoteWrite": "url", "cluster": "peer"}
# A member that is late by an interval cancels its requests.
RULES = rule_file(ALERT, {**ALERT, "alert": "Restored", "for": "1h"}, interval=f"{100 + 500 * STALL_SECONDS}ms")


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def mutual_tls(certificate):
    tls = context([certificate], verify_mode=ssl.CERT_REQUIRED)
    tls.load_verify_locations(pem_file(ROOT))
    return tls


class Clients(FlagCase):
    def file(self, text):
        return self.world.write(text, text)

    def check(self, flags_of, authorization_of=lambda client: None, tls=None):
        """The values differ by client, so that a flag that reaches the wrong client is noticed."""
        def flags(client, mock):
            return [f"-{client}.{URL_FLAGS[client]}={mock.url}", *flags_of(client)]

        mocks = {client: Mock(self, tls=tls) for client in URL_FLAGS}
        vmalert = self.world.vmalert("v", RULES, "127.0.0.1:1", [], [
            "-remoteWrite.flushInterval=50ms", "-cluster.membersCount=2", "-cluster.memberNum=0", "-cluster.peerTimeout=500ms",
            *(flag for client, mock in mocks.items() for flag in flags(client, mock))]).start()
        for client, mock in mocks.items():
            self.until(f"a request of {client}", lambda: mock.requests)
            self.assertEqual(mock.requests[0].headers["Authorization"], authorization_of(client), client)
        vmalert.kill()

        linted = Mock(self, status=403, tls=tls)
        self.output("vmalert-tool", "lint", vmalert.rules_path, *flags("datasource", linted), code=1)
        self.assertEqual({r.headers["Authorization"] for r in linted.requests}, {authorization_of("datasource")})

    def check_oauth2(self, secret_flag_of):
        issuers = {client: Mock(self, {"access_token": client, "token_type": "Bearer"}) for client in URL_FLAGS}
        self.check(lambda client: [
            f"-{client}.oauth2.tokenUrl={issuers[client].url}", f"-{client}.oauth2.clientID={client}", secret_flag_of(client),
            f"-{client}.oauth2.scopes=all;{client}", f'-{client}.oauth2.endpointParams={{"audience":"{client}"}}',
        ], lambda client: f"Bearer {client}")
        for client, issuer in issuers.items():
            for request in issuer.requests:
                self.assertEqual(request.headers["Authorization"], basic(client, client.upper()))
                self.assertEqual(dict(urllib.parse.parse_qsl(request.body.decode())),
                                 {"grant_type": "client_credentials", "scope": f"all {client}", "audience": client})

    def test_basic_authentication(self):
        self.check(lambda client: [f"-{client}.basicAuth.username={client}", f"-{client}.basicAuth.password={client.upper()}"],
                   lambda client: basic(client, client.upper()))

    def test_basic_authentication_from_files(self):
        self.check(lambda client: [f"-{client}.basicAuth.usernameFile={self.file(client)}",
                                   f"-{client}.basicAuth.passwordFile={self.file(client.upper())}"],
                   lambda client: basic(client, client.upper()))

    def test_a_token(self):
        self.check(lambda client: [f"-{client}.bearerToken={client}"], lambda client: f"Bearer {client}")

    def test_a_token_from_a_file(self):
        self.check(lambda client: [f"-{client}.bearerTokenFile={self.file(client)}"], lambda client: f"Bearer {client}")

    def test_oauth2(self):
        self.check_oauth2(lambda client: f"-{client}.oauth2.clientSecret={client.upper()}")

    def test_oauth2_with_a_secret_from_a_file(self):
        self.check_oauth2(lambda client: f"-{client}.oauth2.clientSecretFile={self.file(client.upper())}")

    def test_mutual_tls(self):
        self.check(lambda client: [f"-{client}.tlsCAFile={pem_file(ROOT)}", f"-{client}.tlsServerName={HOST}",
                                   f"-{client}.tlsCertFile={pem_file(GOOD)}", f"-{client}.tlsKeyFile={key_file(GOOD.key)}"],
                   tls=mutual_tls(GOOD))

    def test_an_unverified_certificate(self):
        self.check(lambda client: [f"-{client}.tlsInsecureSkipVerify"], tls=context([GOOD]))

    def test_a_sample_of_traces_over_mutual_tls(self):
        notifier, collector = Mock(self), Mock(self, b"", tls=mutual_tls(leaf(sans=["IP:127.0.0.1"])))
        self.world.vmalert("v", RULES, Mock(self).address, [notifier.address], [
            f"-tracing.endpoint={collector.address}", "-tracing.clientType=http",
            "-tracing.samplingFraction=0.5", f"-tracing.tlsCAFile={pem_file(ROOT)}", f"-tracing.tlsCertFile={pem_file(GOOD)}",
            f"-tracing.tlsKeyFile={key_file(GOOD.key)}"]).start()
        self.until("alerts with and without a trace",
                   lambda: {"Traceparent" in r.headers for r in notifier.requests if r.body} == {True, False})
        self.assertEqual(self.requests(collector)[0].path, "/v1/traces")


if __name__ == "__main__":
    unittest.main(verbosity=2)
