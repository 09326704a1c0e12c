"""Keys and signatures of C2SP signed notes. They save each fixture five starts of the program.

They use the program's own libsodium, because demos and benchmarks import the harness without the tests' packages.
"""
import base64
import ctypes
import hashlib
import os

SODIUM = ctypes.CDLL("libsodium.so.23")
ED25519 = b"\x01"


def key_pair(seed):
    public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
    assert SODIUM.sodium_init() >= 0 and len(seed) == 32 and SODIUM.crypto_sign_seed_keypair(public, secret, seed) == 0
    return public.raw, secret.raw


def new_key(name, path):
    """Writes a private key as `key new` does, and returns the public key."""
    seed = os.urandom(32)
    public = ED25519 + key_pair(seed)[0]
    prefix = f"{name}+{hashlib.sha256(name.encode() + bytes([10]) + public).hexdigest()[:8]}+"
    path.touch(0o600, exist_ok=False)
    path.write_text(f"PRIVATE+KEY+{prefix}{base64.b64encode(ED25519 + seed).decode()}\n")
    return prefix + base64.b64encode(public).decode()


def add_signature(note, key):
    """`note` is a file that has a signature already, and `key` is a file without a passphrase."""
    _, _, name, key_id, encoded = key.read_text().strip().split("+", 4)
    signed, signature = note.read_bytes(), ctypes.create_string_buffer(64)
    text = signed[:signed.rindex(b"\n\n") + 1]
    SODIUM.crypto_sign_detached(signature, None, text, ctypes.c_ulonglong(len(text)), key_pair(base64.b64decode(encoded)[1:])[1])
    note.write_bytes(signed + f"— {name} {base64.b64encode(bytes.fromhex(key_id) + signature.raw).decode()}\n".encode())
