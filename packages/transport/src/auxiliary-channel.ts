/**
 * An *auxiliary* channel is one that a package opens for its own use, such as `raft.space`, beside
 * the channel that its user has named.
 *
 * An application may have used such a name before the package did. If both open the same name, in
 * either order, the application keeps it, and the auxiliary channel is renamed to `ds:NAME`. The
 * peers run the same application, so they rename theirs too.
 *
 * A channel is marked as auxiliary through its decode function, because every wrapper of a
 * transport passes that function on unchanged.
 */
import { argument, callable } from '@ds/internal';

/** Registered, because a process may load several copies of this package. */
const MARK = /* @__PURE__ */ Symbol.for('@ds/transport/auxiliary');

/**
 * Wraps a decode function to mark its channel as auxiliary. If the application opens a channel of
 * the same name, the auxiliary one is renamed instead of causing an error.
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
