"""ignoring_control.py URL: a control API that acknowledges every change without applying it.

It passes each GET on to the fakebroker at URL, and prints its own URL.
"""

import http.server
import sys
import urllib.request


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self, body: bytes = b"{}") -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.respond(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(sys.argv[1] + self.path).read())

    do_POST = do_PUT = do_DELETE = respond


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(f"http://127.0.0.1:{server.server_port}", flush=True)
server.serve_forever()
