# SPDX-License-Identifier: Apache-2.0
"""Mails to a real server: in the clear, with STARTTLS, with TLS from the first byte on, with a password, and to one
that goes silent."""

import unittest
import urllib.parse

import mock_http
from harness import World, alert, holds, wait_for
from mail_server import HAVE_OPENSSL, MailServer, make_certificate

CONFIG = """\
route:
  receiver: team
  group_by: [alertname]
  group_wait: 200ms
  group_interval: 2s
  repeat_interval: 4h
  labels: {{owner: 'the {{{{ .CommonLabels.alertname }}}} team'}}
receivers:
- name: team
  email_configs:
  - to: Team <team@example.com>, boss@example.com
    from: am@example.com
    smarthost: {smarthost}
    hello: am.test
    text: '{{{{ range .Alerts }}}}{{{{ .Labels.alertname }}}} – Grüße, {{{{ $.RouteLabels.owner }}}}{{{{ end }}}}'
    headers: {{Subject: '{{{{ .CommonLabels.alertname }}}} {{{{ .Status }}}}'}}
{more}
"""


class TokenEndpoint(mock_http.Server):
    """Gives a token to whoever knows the secret (RFC 6749 §4.4)."""

    def __init__(self, secret, token):
        self.forms = forms = []

        class Handler(mock_http.Handler):
            def do_POST(self):
                forms.append(dict(urllib.parse.parse_qsl(self.read_body(needs_length=True).decode())))
                is_known = forms[-1].get("client_secret") == secret
                body = f'{{"access_token": "{token}", "token_type": "Bearer", "expires_in": 3599}}' if is_known else "{}"
                self.respond(200 if is_known else 401, body, {"Content-Type": "application/json"})

        super().__init__(Handler)
        self.url += "/token"


class Email(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def start(self, more, **server):
        self.mail = self.enterContext(MailServer(**server))
        more = "\n".join("    " + line for line in more)
        self.am = self.world.alertmanager("am", CONFIG.format(smarthost=self.mail.address, more=more),
                                          cluster=False).start()

    def send(self, name):
        self.am.post_alerts([alert(name)])

    def delivered(self, name, **options):
        return self.mail.wait(name + " firing", alive=[self.am], **options)

    def failing(self, why, **options):
        wait_for(why, lambda: why in self.am.log(), alive=[self.am], **options)

    def test_in_the_clear(self):
        self.start(["require_tls: false"])
        self.send("Plain")
        mail = self.delivered("Plain")
        self.assertEqual(mail.sender, "FROM:<am@example.com> BODY=8BITMIME")
        self.assertEqual(mail.recipients, ["TO:<team@example.com>", "TO:<boss@example.com>"])
        self.assertEqual(mail.message["To"], "Team <team@example.com>, boss@example.com")
        text, html = mail.message.iter_parts()
        self.assertEqual(text.get_content().rstrip(), "Plain – Grüße, the Plain team")
        self.assertEqual(html.get_content_type(), "text/html")
        self.assertIn("Plain", html.get_content())
        self.assertFalse(mail.in_tls)
        holds("it comes once", lambda: len(self.mail.mails) == 1, 3)
        self.am.stop()

    def test_refused_for_now_and_taken_later(self):
        self.start(["require_tls: false"])
        self.mail.answers["RCPT"] = "450 4.2.1 greylisted"
        self.send("Greylisted")
        self.failing("send RCPT command: 450 4.2.1 greylisted")
        self.mail.answers.clear()
        self.delivered("Greylisted")
        self.am.stop()

    def test_silence_is_ended_after_a_minute_and_the_next_flush_delivers(self):
        self.start(["require_tls: false"])
        self.mail.silent_at = "DATA"
        self.send("Silent")
        wait_for("the server to hang", lambda: self.mail.hung, alive=[self.am])
        self.mail.silent_at = None
        self.failing("notify retry canceled after 1 attempts: context deadline exceeded", seconds=75)
        self.delivered("Silent")
        holds("it comes once", lambda: len(self.mail.mails) == 1, 3)
        self.am.stop()

    def test_stops_in_time_while_the_server_is_silent(self):
        self.start(["require_tls: false"])
        self.mail.silent_at = "EHLO"
        self.send("Hangs")
        wait_for("the server to hang", lambda: self.mail.hung, alive=[self.am])
        self.am.stop()

    @unittest.skipUnless(HAVE_OPENSSL, "openssl is not installed")
    def test_starttls_with_a_password(self):
        tls = make_certificate(self.world, "mail", "IP:127.0.0.1")
        self.world.write("pw", "secret\n")
        # Relative names begin at the working directory.
        self.start(["tls_config: {ca_file: mail-ca.crt}", "auth_username: am", "auth_password_file: pw"],
                   tls=tls, password="secret")
        self.send("Secure")
        mail = self.delivered("Secure")
        self.assertTrue(mail.in_tls)
        self.assertEqual(mail.user, "am")
        self.am.stop()

    def test_a_token_instead_of_a_password(self):
        tokens = self.enterContext(TokenEndpoint("s3cret", "t0ken"))
        self.world.write("client-secret", "s3cret\n")
        self.start(["require_tls: false", "auth_username: am@example.com",
                    f"auth_oauth2: {{client_id: me, client_secret_file: client-secret, token_url: '{tokens.url}', "
                    "scopes: [mail.send]}"], token="t0ken")
        self.send("First")
        self.assertEqual(self.delivered("First").user, "am@example.com")
        self.assertEqual(tokens.forms[-1]["scope"], "mail.send")
        asked = len(tokens.forms)
        self.send("Second")
        self.delivered("Second")
        self.assertEqual(len(tokens.forms), asked)  # it is good for an hour
        self.assertNotIn("t0ken", self.am.log())
        self.assertNotIn("s3cret", self.am.status()["config"]["original"])
        self.am.stop()

    def test_a_broken_template_costs_no_mail(self):
        self.start(["require_tls: false", "html: '{{ template \"gone\" . }}'"])
        self.send("Broken")
        text, html = self.delivered("Broken").message.iter_parts()
        self.assertIn("the Broken team", text.get_content())
        self.assertIn("<pre>[FIRING:1] Broken\r\nfiring: alertname=Broken</pre>", html.get_content())
        self.assertIn('field=html', self.am.log())
        self.am.stop()

    @unittest.skipUnless(HAVE_OPENSSL, "openssl is not installed")
    def test_a_certificate_for_somebody_else_is_refused(self):
        tls = make_certificate(self.world, "mail", "DNS:other.example")
        self.start(["tls_config: {ca_file: mail-ca.crt}"], tls=tls)
        self.send("Impostor")
        self.failing("send STARTTLS command: tls: failed to verify certificate: x509: IP address mismatch "
                     "(host 127.0.0.1; certificate for other.example)")
        self.assertEqual(self.mail.mails, [])
        self.am.stop()

    @unittest.skipUnless(HAVE_OPENSSL, "openssl is not installed")
    def test_tls_from_the_first_byte_on(self):
        tls = make_certificate(self.world, "mail", "DNS:mail.example")
        self.start(["force_implicit_tls: true",
                    "tls_config: {ca_file: mail-ca.crt, server_name: mail.example}"], tls=tls, implicit=True)
        self.send("Implicit")
        self.assertTrue(self.delivered("Implicit").in_tls)
        self.am.stop()

    def test_no_tls_no_mail(self):
        self.start([])
        self.send("Open")
        self.failing("does not advertise the STARTTLS extension")
        self.assertEqual(self.mail.mails, [])
        self.am.stop()


if __name__ == "__main__":
    unittest.main(verbosity=2)
