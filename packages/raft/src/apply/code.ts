/** What is known about the code of `apply`: hashes of its source text and of `applyVersion`. */
import { hashJson } from './outcome-hash.ts';

export interface Code {
  /** The hash of the text. It does not cover the functions that `apply` calls. */
  readonly code: number;
  /** 16 bits, and 0 without a version. */
  readonly version: number;
}

export function codeOf(apply: unknown, version?: string): Code {
  return {
    code: hashJson(0, String(apply)) >>> 0 || 1,
    version: version === undefined ? 0 : hashJson(0, version) & 0xffff || 1,
  };
}

/** Adding or removing a version is no change. A first run has room for 16 bits of `code`. */
export function isOtherCode(a: Code, b: Code): boolean {
  const haveVersions = a.version !== 0 && b.version !== 0;
  return ((a.code ^ b.code) & 0xffff) !== 0 || (haveVersions && a.version !== b.version);
}

/**
 * Whether a difference between the outcomes of `a` and `b` must be refused. If members have differed
 * under one of them already, it has no right outcomes to protect, unless a version declares that it has.
 */
export function mustAgree(a: Code, b: Code, hasDiffered: boolean): boolean {
  return isOtherCode(a, b) && (!hasDiffered || a.version !== 0 || b.version !== 0);
}
