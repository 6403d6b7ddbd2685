#!/usr/bin/python3
"""Reads all 200 MB of a model, and applies it once. With the argument "create", it writes the model."""
import sys

import numpy

MODEL = "/app/model.npy"

if sys.argv[1:] == ["create"]:
    # Like trained weights, these shrink by less than a tenth in gzip.
    numpy.save(MODEL, numpy.random.default_rng(1).standard_normal((10000, 5000), numpy.float32))
else:
    print("ready", (numpy.load(MODEL) @ numpy.ones(5000, numpy.float32)).argmax(), flush=True)
