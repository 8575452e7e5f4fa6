/**
 * Decides whether two runs of a command used different versions of the user's `apply`, and whether they
 * must nevertheless have the same outcome.
 *
 * The two runs are either on two members (divergence-guard.ts), or on one member before and after a
 * restart (first-runs.ts). If they must agree and do not, a deploy has changed an outcome that a caller
 * may already have been given. The member with the changed outcome then refuses to serve.
 *
 *     the code is   members differed under one code   either has `applyVersion`   outcomes must agree
 *     the same      either way                        either way                  no
 *     different     no                                either way                  yes
 *     different     yes                               no                          no
 *     different     yes                               yes                         yes
 */
import { hashJson } from './outcome-hash.ts';

/** Identifies one version of `apply`. Members store it, and report it to each other. */
export interface Code {
  /** The hash of the function's source text. It does not cover the functions that `apply` calls. */
  readonly code: number;
  /** A 16-bit hash of the option `applyVersion`, or `NO_VERSION`. */
  readonly version: number;
}

const NO_VERSION = 0;
const LOW_16_BITS = 0xffff;

export function codeOf(apply: unknown, version?: string): Code {
  // A hash of 0 becomes 1, so that a version is never mistaken for `NO_VERSION`.
  return {
    code: hashJson(0, String(apply)) >>> 0 || 1,
    version: version === undefined ? NO_VERSION : hashJson(0, version) & LOW_16_BITS || 1,
  };
}

/** Whether the source text or the `applyVersion` differs. */
export function isOtherCode(a: Code, b: Code): boolean {
  // The file in which a member records its code for the next start (first-runs.ts) holds only 16 bits
  // of this hash. If all 32 were compared, every restart would look like a deploy.
  const hasOtherText = (a.code & LOW_16_BITS) !== (b.code & LOW_16_BITS);

  // A deploy that only adds or removes `applyVersion` does not change what `apply` does.
  const haveVersions = a.version !== NO_VERSION && b.version !== NO_VERSION;
  return hasOtherText || (haveVersions && a.version !== b.version);
}

/**
 * Whether a command must have the same outcome under `a` as under `b`; see the table above.
 *
 * @param hasDiffered whether members have had different outcomes while all of them ran `a`, or all ran `b`
 */
export function mustAgree(a: Code, b: Code, hasDiffered: boolean): boolean {
  // Under the same code, outcomes differ if `apply` is not deterministic, for example because it stores
  // the current time. Every member then differs from every other, so refusing would stop the group.
  if (!isOtherCode(a, b)) return false;
  if (!hasDiffered) return true;

  // Members have differed without a deploy, so this `apply` seems not to be deterministic. The next
  // difference may have that cause too, and refusing would block every deploy, even the one that fixes
  // `apply`. But a user who sets `applyVersion` has declared that the outcomes are to be protected.
  return a.version !== NO_VERSION || b.version !== NO_VERSION;
}
