/**
 * The body of a completed multipart upload: its parts in order, with their layout and checksum.
 *
 * S3 has two types of checksum. A full-object one covers the content, and a composite one covers
 * the checksums of the parts. A stated checksum is verified before the body ends, so a wrong one
 * stores nothing.
 */
import type { ObjectContent, ObjectSummary } from '../../object-store.ts';
import { algorithmOf, CHECKSUM_PREFIX, checksumFor } from './checksums.ts';
import { annotationOf, layoutOf, runsOf, type StoredChecksum } from './layout.ts';
import { checksummed, checksumsOf } from './payload.ts';
import type { ParsedRequest } from './request.ts';
import { S3Error } from './s3-error.ts';

/** What a client may state when it creates an upload. */
export interface ChecksumSettings {
  readonly checksumType?: string | undefined;
  readonly checksumAlgorithm?: string | undefined;
}

type OpenPart = (
  part: ObjectSummary,
) => Promise<
  Pick<ObjectContent, 'annotation' | 'size'> & { readonly body: AsyncIterable<Uint8Array> }
>;

export class Assembly {
  readonly #parts: readonly ObjectSummary[];
  readonly #stated: ReadonlyMap<string, string>;
  readonly #algorithm: string | undefined;
  readonly #type: string | undefined;
  readonly #partChecksums: (string | undefined)[] = [];
  #checksum: StoredChecksum | undefined;

  constructor(request: ParsedRequest, created: ChecksumSettings, parts: readonly ObjectSummary[]) {
    this.#parts = parts;
    this.#stated = checksumsOf(request);
    const [header] = this.#stated.keys();
    this.#algorithm = header === undefined ? created.checksumAlgorithm : algorithmOf(header);
    // CRC-64 has no other type.
    this.#type =
      this.#algorithm === 'crc64nvme'
        ? 'FULL_OBJECT'
        : (request.headers.get(`${CHECKSUM_PREFIX}type`) ?? created.checksumType);
  }

  /** Complete once the body has ended. */
  annotation(): string | undefined {
    const known = this.#partChecksums.filter((each) => each !== undefined);
    return annotationOf({
      checksum: this.#checksum,
      parts: runsOf(this.#parts.map(({ size }) => size)),
      partChecksums: known.length === this.#parts.length ? known : undefined,
    });
  }

  body(open: OpenPart): AsyncIterable<Uint8Array> {
    const others = new Map([...this.#stated].slice(1));
    return checksummed(this.#concatenated(open), this.#type === 'FULL_OBJECT' ? others : new Map());
  }

  async *#concatenated(open: OpenPart): AsyncGenerator<Uint8Array> {
    const algorithm = this.#algorithm;
    if (algorithm === undefined) {
      for (const part of this.#parts) yield* (await open(part)).body;
      return;
    }
    const header = CHECKSUM_PREFIX + algorithm;
    const stated = this.#stated.get(header);
    const isFullObject = this.#type === 'FULL_OBJECT';
    // Without a type or a count of parts, a stated checksum may be of either type.
    const mayBeFullObject = this.#type === undefined && stated?.includes('-') === false;
    const whole = isFullObject || mayBeFullObject ? checksumFor(header) : undefined;
    for (const part of this.#parts) {
      const content = await open(part);
      // A part that arrived with this checksum has it already.
      const { checksum } = layoutOf(content);
      const verified = checksum?.algorithm === algorithm ? checksum.value : undefined;
      const running = verified === undefined && !isFullObject ? checksumFor(header) : undefined;
      for await (const piece of content.body) {
        whole?.update(piece);
        running?.update(piece);
        yield piece;
      }
      this.#partChecksums.push(verified ?? running?.digest().toString('base64'));
    }

    const candidates = [
      ...(isFullObject ? [] : [this.#composite(header)]),
      ...(whole ? [whole.digest().toString('base64')] : []),
    ];
    const isStated = (each: string): boolean => each === stated || each.split('-')[0] === stated;
    const value = stated === undefined ? candidates[0] : candidates.find(isStated);
    if (value === undefined) throw new S3Error('BadDigest', `the parts do not match ${header}`);
    this.#checksum = { algorithm, value };
  }

  #composite(header: string): string {
    const checksum = checksumFor(header);
    for (const each of this.#partChecksums) checksum.update(Buffer.from(each!, 'base64'));
    return `${checksum.digest().toString('base64')}-${this.#parts.length}`;
  }
}
