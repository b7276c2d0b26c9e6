"""A small OpenID Connect provider on loopback. It checks the client's secret and PKCE, and can issue bad tokens."""

import json
import secrets
import time
from base64 import b64encode, urlsafe_b64encode
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, urlencode, urlsplit

from joserfc import jwt
from joserfc.jwk import KeySet, RSAKey

CLIENT_ID, SECRET = "podium", "client-secret"


class Provider(HTTPServer):
    """`claims` go into the next ID token, `userinfo` is served by that endpoint, and `signing_key` signs."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.issuer = f"http://127.0.0.1:{self.server_port}"
        self.key = self.signing_key = RSAKey.generate_key(2048, {"kid": "1"})
        self.claims, self.userinfo, self.grants = {}, {}, {}
        self.userinfo_status, self.metadata = 200, {}

    def describe(self):
        endpoints = {f"{name}_endpoint": f"{self.issuer}/{name}" for name in ("authorization", "token", "userinfo")}
        algorithms = {"id_token_signing_alg_values_supported": ["RS256"]}
        return {"issuer": self.issuer, "jwks_uri": f"{self.issuer}/keys", **endpoints, **algorithms, **self.metadata}

    def authorize(self, query):
        code = secrets.token_hex()
        self.grants[code] = query
        return f"{query['redirect_uri']}?{urlencode({'code': code, 'state': query['state']})}"

    def exchange(self, form, authorization):
        grant = self.grants.pop(form["code"])
        assert authorization == "Basic " + b64encode(f"{CLIENT_ID}:{SECRET}".encode()).decode()
        challenge = urlsafe_b64encode(sha256(form["code_verifier"].encode()).digest()).decode().rstrip("=")
        assert (challenge, form["redirect_uri"]) == (grant["code_challenge"], grant["redirect_uri"])
        now = int(time.time())
        claims = {"iss": self.issuer, "aud": CLIENT_ID, "iat": now, "exp": now + 60, "nonce": grant["nonce"]}
        token = jwt.encode({"alg": "RS256", "kid": "1"}, claims | self.claims, self.signing_key)
        return {"access_token": "access", "token_type": "Bearer", "id_token": token}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        url, provider = urlsplit(self.path), self.server
        documents = {
            "/.well-known/openid-configuration": provider.describe(),
            "/keys": KeySet([provider.key]).as_dict(private=False),
        }
        if url.path == "/authorization":
            self.answer(302, {}, Location=provider.authorize(dict(parse_qsl(url.query))))
        elif url.path == "/userinfo":
            self.answer(provider.userinfo_status, provider.userinfo)
        else:
            self.answer(200 if url.path in documents else 404, documents.get(url.path, {}))

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.answer(200, self.server.exchange(form, self.headers["Authorization"]))

    def answer(self, status, document, **headers):
        self.send_response(status)
        for name, value in {"Content-Type": "application/json", **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())
