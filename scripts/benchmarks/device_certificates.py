"""Certificates for the mode `returning`. `causeway cert` would take a process for each device."""
import datetime
from pathlib import Path
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

PEM = serialization.Encoding.PEM
BEGIN = datetime.datetime.now(datetime.timezone.utc).replace(tzinfo=None) - datetime.timedelta(days=1)
END = BEGIN + datetime.timedelta(days=400)


class Pair(NamedTuple):
    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    def write(self, path: Path, *chain: "Pair") -> None:
        """One file with the key, the certificate and its chain."""
        key = self.key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        path.touch(0o600)
        path.write_bytes(key + b"".join(one.certificate.public_bytes(PEM) for one in (self, *chain)))


def issue(name: str, issuer: Pair | None, is_ca: bool = False) -> Pair:
    """With a new key on P-256. Without an issuer it signs itself."""
    key = ec.generate_private_key(ec.SECP256R1())
    signer = issuer.key if issuer else key
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    draft = x509.CertificateBuilder(issuer.certificate.subject if issuer else subject, subject, key.public_key(),
                                    x509.random_serial_number(), BEGIN, END)
    draft = draft.add_extension(x509.BasicConstraints(is_ca, None), critical=True)
    draft = draft.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    draft = draft.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False)
    if not is_ca:
        draft = draft.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
    return Pair(draft.sign(signer, hashes.SHA256()), key)


def write_authority(path: Path, authority: Pair) -> None:
    path.write_bytes(authority.certificate.public_bytes(PEM))


def write_list(path: Path, authority: Pair, entries: int) -> None:
    """A revocation list of certificates that nobody has."""
    revoked = [x509.RevokedCertificateBuilder((1 << 126) + number, BEGIN).build() for number in range(entries)]
    draft = x509.CertificateRevocationListBuilder(authority.certificate.subject, BEGIN, END, [], revoked)
    path.write_bytes(draft.sign(authority.key, hashes.SHA256()).public_bytes(PEM))
