"""Certificates that last seconds. A renewal keeps the lifetime, so their renewals last seconds too."""
import pathlib
import re
import ssl
import subprocess
import tempfile
import time


def _openssl(*arguments):
    return subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True, text=True).stdout


def expiry(certificate):
    return ssl.cert_time_to_seconds(_openssl("x509", "-in", certificate, "-noout", "-enddate").strip().removeprefix("notAfter="))


def shorten(certificate, key, tls, seconds, age=0):
    """Signs the certificate again with the CA in the folder `tls`, for `seconds` of which `age` have passed. Returns its expiry."""
    names = _openssl("x509", "-in", certificate, "-noout", "-ext", "subjectAltName").splitlines()[1]
    names = re.sub(" (Address)?", "", names)
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "index").touch()
        pathlib.Path(folder, "cnf").write_text(
            f"[ca]\ndefault_ca=d\n[d]\ndatabase={folder}/index\nnew_certs_dir={folder}\nrand_serial=yes\ndefault_md=sha256\npolicy=p\n"
            f"x509_extensions=e\n[p]\ncommonName=supplied\n[e]\nauthorityKeyIdentifier=keyid\nsubjectAltName={names}\n")
        _openssl("req", "-new", "-key", key, "-subj", "/CN=short", "-out", f"{folder}/csr")
        start = int(time.time()) - age
        begin, end = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(each)) for each in (start, start + seconds))
        pathlib.Path(certificate).write_text(_openssl("ca", "-batch", "-notext", "-config", f"{folder}/cnf", "-cert", f"{tls}/ca.crt", "-keyfile",
                                                      f"{tls}/ca.key", "-startdate", begin, "-enddate", end, "-in", f"{folder}/csr"))
    return start + seconds
