/**
 * A *zero-copy* channel accepts large byte arrays as views of the frame in which they arrived. Other
 * channels receive copies, which own their buffers.
 *
 * A view stays valid, but shares its buffer with other messages. The receiver must therefore not
 * hand it to a user, who could detach that buffer or read beyond the view. A transport is free to
 * ignore the mark. Like that of auxiliary-channel.ts, the mark is on the decode function.
 */
import { argument, callable } from '@ds/internal';

/** Registered, because a process may load several copies of this package. */
const MARK = /* @__PURE__ */ Symbol.for('@ds/transport/zero-copy');

/** Wraps a decode function to mark its channel as one that accepts views of frames. */
export function zeroCopy<M>(decode: (plain: unknown) => M): (plain: unknown) => M {
  argument('zeroCopy: decode', decode, callable);
  return Object.assign((plain: unknown) => decode(plain), { [MARK]: true });
}

export function isZeroCopy(decode: (plain: unknown) => unknown): boolean {
  return MARK in decode;
}
