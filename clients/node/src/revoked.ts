// Looks certificates up in revocation lists (RFC 5280).
//
// The option `crl` of node:tls would refuse every certificate whose authority has no list. But a
// new authority has none, and stands beside the old one while that is being replaced.

import { createSecureContext, type DetailedPeerCertificate, type PeerCertificate } from "node:tls";

const LIST = /-----BEGIN X509 CRL-----([^-]*)-----END X509 CRL-----/g;
const INTEGER = 0x02;
const SEQUENCE = 0x30;

/** Returns the issuer and serial number of each certificate in the lists. Throws if one is bad. */
export function readRevoked(pem: string): Set<string> {
  const lists = [...pem.matchAll(LIST)];
  if (lists.length === 0 && pem.trim() !== "") throw new Error("revoked.crl has no list");
  const revoked = new Set<string>();
  for (const [list, base64 = ""] of lists) {
    createSecureContext({ crl: list }); // OpenSSL checks the form, so `inside` need not.
    const [, issuer, entries] = inside(signedPart(Buffer.from(base64, "base64")), SEQUENCE);
    for (const entry of inside(entries, SEQUENCE)) revoked.add(nameOf(issuer, entry));
  }
  return revoked;
}

/** Returns whether a certificate is revoked, or one of those that it hangs from. */
export function isRevoked(certificate: PeerCertificate, revoked: ReadonlySet<string>): boolean {
  const chain = new Set([certificate as DetailedPeerCertificate]);
  // This ends, as an authority is its own issuer and a set takes nothing twice.
  for (const { raw, issuerCertificate } of chain) {
    const fields = signedPart(raw);
    if (revoked.has(nameOf(inside(fields, SEQUENCE)[1], fields))) return true;
    if (issuerCertificate) chain.add(issuerCertificate);
  }
  return false;
}

/** Both in a certificate and in an entry of a list, the first integer is the serial number. */
function nameOf(issuer: Buffer | undefined, fields: Buffer | undefined): string {
  return `${issuer?.toString("hex")}/${inside(fields, INTEGER)[0]?.toString("hex")}`;
}

function signedPart(der: Buffer): Buffer | undefined {
  return inside(inside(der, SEQUENCE)[0], SEQUENCE)[0];
}

/** Returns the contents of those DER elements of a row that have the tag. */
function inside(row: Buffer | undefined, tag: number): Buffer[] {
  const contents = [];
  for (let at = 0; row && at < row.length;) {
    const first = row.readUInt8(at + 1);
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const begin = at + 2 + lengthBytes;
    const end = begin + (lengthBytes === 0 ? first : row.readUIntBE(at + 2, lengthBytes));
    if (row[at] === tag) contents.push(row.subarray(begin, end));
    at = end;
  }
  return contents;
}
