/**
 * The details of an upload that S3 clients can ask for later: the object's checksum, and the sizes
 * and checksums of its parts. They are kept in the object's annotation (docs/format.md), so they
 * are stored atomically with that version of the object.
 *
 * If an object has no annotation, or the details did not fit, it appears to have one part or no
 * checksums. Clients accept that, because S3 also returns these details only if it has them.
 */
import { absentOr, list, matching, natural, record, type Shape, tuple } from '@ds/internal/calls';
import type { ByteRange } from '../../create-store.ts';
import { parseRecord } from '../../files/block-file.ts';
import type { ObjectInfo } from '../../object-store.ts';
import { MAX_ANNOTATION_BYTES } from '../../validate.ts';
import type { XmlFields } from '../xml.ts';
import { algorithmOf, CHECKSUM_PREFIX, checksumFor, isAlgorithm } from './checksums.ts';

export interface StoredChecksum {
  /** In lower case, such as `crc32`. */
  readonly algorithm: string;
  /** In Base64. A composite checksum, that of the parts' checksums, ends with `-` and their count. */
  readonly value: string;
}

export interface Layout {
  readonly checksum?: StoredChecksum | undefined;
  /** Of a multipart upload: runs of `[size, count]`, since most parts have the same size. */
  readonly parts?: readonly (readonly [number, number])[] | undefined;
  readonly partChecksums?: readonly string[] | undefined;
}

const FORMAT = 1;
export const MAX_PARTS = 10_000;
const isChecksum = matching(/^[A-Za-z0-9+/=]+(-\d+)?$/);
const isRun = tuple(natural, natural);
const LAYOUT: Shape = record({
  s3: (format) => format === FORMAT,
  checksum: absentOr(record({ algorithm: isAlgorithm, value: isChecksum })),
  parts: absentOr(list(isRun)),
  partChecksums: absentOr(list(isChecksum)),
});

/** Leaves out the least useful details until the rest fits. */
export function annotationOf({ checksum, parts, partChecksums }: Layout): string | undefined {
  if (checksum === undefined && parts === undefined) return undefined;
  return [{ checksum, parts, partChecksums }, { checksum, parts }, { checksum }]
    .map((layout) => JSON.stringify({ s3: FORMAT, ...layout }))
    .find((text) => text.length <= MAX_ANNOTATION_BYTES);
}

/** The annotation for a single body with these verified headers. */
export function annotationOfBody(checksums: ReadonlyMap<string, string>): string | undefined {
  const [first] = checksums;
  return first && annotationOf({ checksum: { algorithm: algorithmOf(first[0]), value: first[1] } });
}

/** Passes `source` through as `body`, and sets `checksum` at its end if there is an `algorithm`. */
export function summed(
  source: AsyncIterable<Uint8Array>,
  algorithm: string | undefined,
): { body: AsyncIterable<Uint8Array>; checksum?: StoredChecksum } {
  const sum: ReturnType<typeof summed> = { body: source };
  async function* pieces(algorithm: string): AsyncGenerator<Uint8Array> {
    const running = checksumFor(CHECKSUM_PREFIX + algorithm);
    for await (const piece of source) {
      running.update(piece);
      yield piece;
    }
    sum.checksum = { algorithm, value: running.digest().toString('base64') };
  }
  if (algorithm !== undefined) sum.body = pieces(algorithm);
  return sum;
}

/** Ignores an annotation that another program has written. */
export function layoutOf({ annotation, size }: Pick<ObjectInfo, 'annotation' | 'size'>): Layout {
  const layout = annotation === undefined ? undefined : parseRecord(Buffer.from(annotation));
  if (!LAYOUT(layout)) return {};
  const { parts = [[size, 1]] } = layout as Layout;
  const count = parts.reduce((sum, run) => sum + run[1], 0);
  const bytes = parts.reduce((sum, run) => sum + run[0] * run[1], 0);
  return count <= MAX_PARTS && bytes === size ? (layout as Layout) : {};
}

export function runsOf(sizes: readonly number[]): [number, number][] {
  const runs: [number, number][] = [];
  for (const size of sizes) {
    const last = runs.at(-1);
    if (last?.[0] === size) last[1] += 1;
    else runs.push([size, 1]);
  }
  return runs;
}

/** The range of each part, or `undefined` if the object was not a multipart upload. */
export function partRanges({ parts }: Layout): ByteRange[] | undefined {
  let end = 0;
  return parts?.flatMap(([size, count]) =>
    Array.from({ length: count }, () => ({ start: end, end: (end += size) })),
  );
}

export function checksumTypeOf({ value }: StoredChecksum): string {
  return value.includes('-') ? 'COMPOSITE' : 'FULL_OBJECT';
}

/** The headers for the whole object, or for its part at `index`. */
export function checksumHeaders(layout: Layout, index?: number): Record<string, string> {
  const { checksum, partChecksums } = layout;
  const value = index === undefined ? checksum?.value : partChecksums?.[index];
  if (checksum === undefined || value === undefined) return {};
  return {
    [CHECKSUM_PREFIX + checksum.algorithm]: value,
    [`${CHECKSUM_PREFIX}type`]: checksumTypeOf(checksum),
  };
}

export function checksumElement(algorithm: string): string {
  return `Checksum${algorithm.toUpperCase()}`;
}

export function checksumFields(checksum: StoredChecksum | undefined): XmlFields {
  if (checksum === undefined) return {};
  const ChecksumType = checksumTypeOf(checksum);
  return { [checksumElement(checksum.algorithm)]: checksum.value, ChecksumType };
}
