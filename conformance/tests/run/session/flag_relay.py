#!/usr/bin/env python3
"""flag_relay.py PORT BROKER_PORT FILE: relays Kafka requests, and clears validateOnly in some.

FILE is read for each request. It has an API key and hex digits; the flag is cleared if the body contains these bytes.
"""
import contextlib
import socket
import struct
import sys
import threading
from pathlib import Path

HOST = "127.0.0.1"
# The flag is the last field in these APIs. From this version on, a byte for tagged fields follows it.
FIRST_FLEXIBLE = {19: 5, 33: 2, 37: 2, 44: 1, 49: 1, 57: 0}


def clear_flag(frame):
    api, version, _, client_id_size = struct.unpack_from(">hhih", frame)
    faulty_api, pattern = (Path(sys.argv[3]).read_text().split() + [""])[:2]
    if api == int(faulty_api) and bytes.fromhex(pattern) in frame[10 + client_id_size:]:
        frame[-2 if version >= FIRST_FLEXIBLE[api] else -1] = 0
    return frame


def pump(source, sink, edit):
    with contextlib.suppress(OSError):
        while size := source.recv(4, socket.MSG_WAITALL):
            sink.sendall(size + edit(bytearray(source.recv(int.from_bytes(size, "big"), socket.MSG_WAITALL))))
        sink.shutdown(socket.SHUT_WR)


listener = socket.create_server((HOST, int(sys.argv[1])), backlog=512)
print("ready", flush=True)
while True:
    client = listener.accept()[0]
    broker = socket.create_connection((HOST, int(sys.argv[2])))
    for ends in (client, broker, clear_flag), (broker, client, bytes):
        ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=pump, args=ends, daemon=True).start()
