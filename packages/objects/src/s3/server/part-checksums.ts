/** The checksums that a completion states for each of its parts. */
import type { ObjectContent } from '../../object-store.ts';
import { childrenOf, textOf, type XmlElement } from '../xml.ts';
import { ALGORITHM_NAMES, CHECKSUM_PREFIX, checksumFor, isAlgorithm } from './checksums.ts';
import { checksumElement, layoutOf, type StoredChecksum } from './layout.ts';
import { notImplemented, S3Error } from './s3-error.ts';

/**
 * @param part a `Part` element
 * @throws {S3Error} `NotImplemented` for a checksum that this server cannot verify
 */
export function statedChecksums(part: XmlElement): StoredChecksum[] {
  for (const { localName, textContent } of childrenOf(part)) {
    const name = /^Checksum(\w{1,32})$/.exec(localName ?? '')?.[1];
    if (name === undefined || !textContent?.trim()) continue;
    if (!isAlgorithm(name.toLowerCase())) throw notImplemented(`Checksum${name} for a part`);
  }
  return ALGORITHM_NAMES.flatMap((algorithm) => {
    const value = textOf(part, checksumElement(algorithm))?.trim();
    return value ? { algorithm, value } : [];
  });
}

/**
 * The body of a part. It fails before its end if a stated checksum is wrong. Only those that were
 * not verified when the part arrived are computed.
 */
export async function* verifiedPart(
  content: ObjectContent,
  number: number,
  stated: readonly StoredChecksum[],
): AsyncGenerator<Uint8Array> {
  const stored = layoutOf(content).checksum;
  const running = stated.map(({ algorithm }) =>
    algorithm === stored?.algorithm ? undefined : checksumFor(CHECKSUM_PREFIX + algorithm),
  );
  for await (const piece of content.body) {
    for (const checksum of running) checksum?.update(piece);
    yield piece;
  }
  for (const [at, { algorithm, value }] of stated.entries()) {
    if (value === (running[at]?.digest().toString('base64') ?? stored?.value)) continue;
    throw new S3Error('InvalidPart', `part ${number} has another ${checksumElement(algorithm)}`);
  }
}
