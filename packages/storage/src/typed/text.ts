/** Decodes UTF-8 within a larger buffer. */

type Slice = (this: Uint8Array, start: number, end: number) => string;

const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
const nativeSlice = /* @__PURE__ */ findNativeSlice();

/** Returns the text in `bytes[start, end)`, or `undefined` if they are not UTF-8. */
export function textOf(bytes: Uint8Array, start: number, end: number): string | undefined {
  const text = nativeSlice?.call(bytes, start, end);
  // The native method replaces invalid bytes with this character, which valid text may also have.
  if (text !== undefined && !text.includes('\ufffd')) return text;
  try {
    return decoder.decode(bytes.subarray(start, end));
  } catch {
    return undefined;
  }
}

/**
 * Node's `Buffer` decodes a part of any `Uint8Array` without a view of that part, in half the time
 * of a `TextDecoder`. The method is not documented, so it is used only if it passes a trial.
 */
function findNativeSlice(): Slice | undefined {
  const host = globalThis as { Buffer?: { prototype?: { utf8Slice?: Slice } } };
  const slice = host.Buffer?.prototype?.utf8Slice;
  try {
    const sample = Uint8Array.of(0, 0, 0xef, 0xbb, 0xbf, 0xff, 0x61, 0).subarray(1);
    return slice?.call(sample, 1, 6) === '\ufeff\ufffda' ? slice : undefined;
  } catch {
    return undefined;
  }
}
