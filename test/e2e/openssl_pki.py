"""CAs, certificates and revocation lists as a company's own tools make them, here OpenSSL's command line."""
import itertools
import os
import pathlib
import secrets
import subprocess
import time

DAY_S = 86400
NUMBERS = itertools.count(1)
EXTENSIONS = {
    "ca": "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign,cRLSign", "leaf":
    "extendedKeyUsage=clientAuth,serverAuth\nsubjectAltName=DNS:localhost,IP:127.0.0.1"
}


def openssl(*words, given=None):
    done = subprocess.run(["openssl", *map(str, words)], input=given, capture_output=True, timeout=300)
    assert done.returncode == 0, done
    return done.stdout


def date(from_now_s):
    return time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + from_now_s))


def put(path, *parts):
    """Replaces the file in one step."""
    fresh = path.with_name(path.name + ".new")
    fresh.write_bytes(b"".join(parts))
    os.replace(fresh, path)
    return str(path)


def der(kind, pem):
    """`kind` is x509 or crl."""
    return openssl(kind, "-outform", "DER", given=pem)


class Certificate:
    """Without an `issuer` it is a root. `key_of` is a certificate whose key it has too."""
    def __init__(self, folder, name, issuer=None, ca=False, serial=None, begins_s=-DAY_S, ends_s=400 * DAY_S,
                 key_of=None):
        self.folder = pathlib.Path(folder) / f"certificate-{next(NUMBERS)}"
        self.folder.mkdir()
        self.path, self.key = self.folder / "own.crt", key_of.key if key_of else self.folder / "own.key"
        self.serial = serial or "7F" + secrets.token_hex(15).upper()
        self.issuer = issuer
        key = ["-key", self.key
               ] if key_of else ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", self.key]
        openssl("req", "-new", *key, "-subj", "/CN=" + name.replace("/", "\\/"), "-out", self.folder / "request")
        signer = ["-cert", issuer.path, "-keyfile", issuer.key] if issuer else ["-selfsign", "-keyfile", self.key]
        self._ca("", self.serial, EXTENSIONS["ca" if ca or not issuer else "leaf"], "-batch", "-notext",
                 *signer, "-extensions", "more", "-in", self.folder / "request", "-out", self.path, "-startdate",
                 date(begins_s), "-enddate", date(ends_s))
        self.pem = self.path.read_bytes()

    def _ca(self, index, number, extensions, *words, numbered=False):
        (self.folder / "index").write_text(index)
        (self.folder / "number").write_text(number + "\n")
        (self.folder / "conf").write_text(
            f"[ca]\ndefault_ca=own\n[own]\ndatabase={self.folder}/index\nnew_certs_dir={self.folder}\n"
            f"default_md=sha256\npolicy=names\n{'crlnumber' if numbered else 'serial'}={self.folder}/number\n"
            f"[names]\ncommonName=supplied\n[more]\n{extensions}\n")
        return openssl("ca", "-config", self.folder / "conf", *words)

    def issue(self, name, **options):
        return Certificate(self.folder.parent, name, self, **options)

    def crl(self, *revoked, number=1, delta_of=None, reason="keyCompromise", made_s=None, due_s=30 * DAY_S, others=0,
            plain=False):
        """A list in PEM. The higher its `number`, the newer it is. A `plain` one has no key identifier."""
        serials = [one.serial for one in revoked] + [f"{(1 << 126) + n:X}" for n in range(others)]
        index = "".join(f"R\t400101000000Z\t260101000000Z,{reason}\t{serial}\tunknown\t/CN={serial}\n"
                        for serial in serials)
        extensions = "authorityKeyIdentifier=keyid" + ("" if delta_of is None else
                                                       f"\n2.5.29.27=critical,ASN1:INTEGER:{delta_of}")
        return self._ca(index, f"{number:04X}", extensions, "-gencrl", "-cert", self.path, "-keyfile", self.key,
                        "-crl_lastupdate", date(number * 600 - DAY_S if made_s is None else made_s), "-crl_nextupdate",
                        date(due_s), *([] if plain else ["-crlexts", "more"]), numbered=not plain)

    def chain(self):
        """The path of a file with it and the CAs above it, without the root."""
        parts, one = [], self
        while one.issuer:
            parts, one = parts + [one.pem], one.issuer
        return put(self.folder / "chain.crt", *parts)
