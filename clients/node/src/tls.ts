// A directory of certificates: docs/security.md.

import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import * as tls from "node:tls";
import { ChannelCredentials } from "@grpc/grpc-js";
import { SlipstreamError } from "./errors";
import { isRevoked, readRevoked } from "./revoked";

/** The files of a directory, as they were when they last fitted together. */
export class TlsDirectory {
  readonly #path: string;
  #files: Files;

  /** Throws TLS_FILES. */
  constructor(path: string) {
    this.#path = resolve(path);
    try {
      this.#files = load(read(this.#path));
    } catch (error) {
      const detail = `cannot use ${path}: ${(error as Error).message}`;
      throw new SlipstreamError({ reason: "TLS_FILES", code: "FAILED_PRECONDITION", detail });
    }
  }

  /** Takes up new files, and returns whether there were any. */
  refresh(): boolean {
    try {
      const texts = read(this.#path);
      if (JSON.stringify(texts) === JSON.stringify(this.#files.texts)) return false;
      this.#files = load(texts);
      return true;
    } catch {
      // Files are copied one by one. As a node does, go on with the old ones until all are there.
      return false;
    }
  }

  /** Returns credentials that believe only a certificate of `host` that is not revoked. */
  credentials(host: string): ChannelCredentials {
    const { context, revoked } = this.#files;
    return ChannelCredentials.createFromSecureContext(context, {
      checkServerIdentity: (_, certificate) =>
        isRevoked(certificate, revoked)
          ? new Error("the node's certificate is revoked")
          : tls.checkServerIdentity(host, certificate),
    });
  }
}

type Texts = Record<"ca" | "cert" | "key" | "lists", string>;

interface Files {
  texts: Texts;
  context: tls.SecureContext;
  revoked: ReadonlySet<string>;
}

function read(path: string): Texts {
  const text = (name: string) => readFileSync(join(path, name), "utf8");
  const lists = existsSync(join(path, "revoked.crl")) ? text("revoked.crl") : "";
  return { ca: text("ca.crt"), cert: text("tls.crt"), key: text("tls.key"), lists };
}

function load(texts: Texts): Files {
  const { ca, cert, key, lists } = texts;
  // Node would do without an empty one, and in place of ca.crt believe the web's authorities.
  if (!ca || !cert || !key) throw new Error("ca.crt, tls.crt or tls.key is empty");
  const context = tls.createSecureContext({ ca, cert, key, minVersion: "TLSv1.3" });
  return { texts, context, revoked: readRevoked(lists) };
}
