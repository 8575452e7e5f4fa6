/** The host's fastest decoder for a part of an array of bytes. */

type Slice = (this: Uint8Array, start: number, end: number) => string;

/**
 * Node's `Buffer` decodes a part of any `Uint8Array` without the view of that part
 * that a `TextDecoder` needs. The method is not documented, so it is used only if it passes a trial.
 */
export function findUtf8Slice(): Slice | undefined {
  const host = globalThis as { Buffer?: { prototype?: { utf8Slice?: Slice } } };
  const slice = host.Buffer?.prototype?.utf8Slice;
  try {
    const sample = Uint8Array.of(0, 0, 0xef, 0xbb, 0xbf, 0xff, 0x61, 0).subarray(1);
    return slice?.call(sample, 1, 6) === '\ufeff\ufffda' ? slice : undefined;
  } catch {
    return undefined;
  }
}
