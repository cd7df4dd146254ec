"""Listens where systemd would, and prints each message as a line of JSON."""
import json
import os
import socket
import sys

listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
os.chmod(sys.argv[1], 0o666)
print('"listening"', flush=True)
while True:
    # The descriptor that comes with a barrier is not taken, which closes it: that tells the sender that all before it is read.
    message = listener.recv(4096).decode()
    if message != "BARRIER=1":
        print(json.dumps(message), flush=True)
