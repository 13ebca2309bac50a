"""The modules of reconcile.py and release.py. They need only the standard library of Python 3.6."""
