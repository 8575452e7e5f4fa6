/**
 * Channels that a package opens beside the one that its user has named, such as `raft.space`.
 *
 * A program may have used such a name before the package did. The program then keeps it, whichever
 * opens first, and the auxiliary channel continues as `ds:NAME`. Both ends of a channel open it, so
 * the peers move theirs too.
 *
 * The mark is on the decoder, which every wrapper of a transport passes on.
 */
import { argument, callable } from '@ds/internal';

/** Registered, because a process may load several copies of this package. */
const MARK = /* @__PURE__ */ Symbol.for('@ds/transport/auxiliary');

/**
 * Marks the decoder of a channel that leaves its name to a channel of the application.
 * @private
 */
export function auxiliary<M>(decode: (plain: unknown) => M): (plain: unknown) => M {
  argument('auxiliary: decode', decode, callable);
  return Object.assign((plain: unknown) => decode(plain), { [MARK]: true });
}

export function isAuxiliary(decode: (plain: unknown) => unknown): boolean {
  return MARK in decode;
}

/** Undefined if it would exceed the 64 bytes of a channel's name. */
export function secondName(name: string): string | undefined {
  const second = `ds:${name}`;
  return new TextEncoder().encode(second).length <= 64 ? second : undefined;
}
