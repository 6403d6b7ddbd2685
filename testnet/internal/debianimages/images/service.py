#!/usr/bin/python3
"""Starts a web service that uses numpy, and sends it one request."""
import json
import threading
import urllib.request

import flask
import numpy
import werkzeug.serving

app = flask.Flask(__name__)


@app.get("/")
def solve():
    return {"x": numpy.linalg.solve([[3, 1], [1, 2]], [9, 8]).tolist()}


server = werkzeug.serving.make_server("127.0.0.1", 0, app)
threading.Thread(target=server.serve_forever, daemon=True).start()
print("ready", json.load(urllib.request.urlopen(f"http://127.0.0.1:{server.port}/")), flush=True)
