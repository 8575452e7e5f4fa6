/**
 * One page of ListMultipartUploads. Uploads are stored by id, and S3 lists them by key, so each page
 * is selected from all of them.
 */
import { KEY_PART } from '../../validate.ts';
import { encodePath } from '../encoding.ts';
import type { XmlFields } from '../xml.ts';
import { pageLimit } from './bucket-operations.ts';
import { type Exchange, isoTime } from './exchange.ts';
import { valid } from './request.ts';
import { S3Error } from './s3-error.ts';

export interface OpenUpload {
  readonly key: string;
  readonly id: string;
  readonly initiatedMs: number;
  /** Its owner, storage class and checksum settings. */
  readonly details: XmlFields;
}

/** An upload, or the common prefix that stands for several. */
interface Entry {
  readonly key: string;
  /** S3 orders keys by their UTF-8 bytes. */
  readonly bytes: Buffer;
  readonly upload: OpenUpload | undefined;
}

/** Cost: reads every open upload, and keeps two pages of them in memory. */
export async function replyWithUploads(
  exchange: Exchange,
  uploads: AsyncIterable<OpenUpload>,
): Promise<void> {
  const { bucket, query, reply } = exchange;
  const text = (name: string): string => valid(name, query.get(name) ?? '', KEY_PART);
  const [prefix, delimiter, keyMarker] = [text('prefix'), text('delimiter'), text('key-marker')];
  // S3 ignores the id marker without a key marker, whatever its form.
  const idMarker = keyMarker === '' ? '' : (query.get('upload-id-marker') ?? '');
  if (!/^[0-9a-f]{0,32}$/.test(idMarker)) throw new S3Error('InvalidArgument', 'invalid upload id');
  const limit = Math.max(1, pageLimit(exchange, 'max-uploads'));
  const marker = Buffer.from(keyMarker);

  let entries: Entry[] = [];
  for await (const upload of uploads) {
    if (!upload.key.startsWith(prefix)) continue;
    const entry = entryOf(upload, prefix, delimiter);
    const order = Buffer.compare(entry.bytes, marker);
    const isLaterUpload = entry.upload !== undefined && idMarker !== '' && upload.id > idMarker;
    if (order > 0 || (order === 0 && isLaterUpload)) entries.push(entry);
    if (entries.length > 2 * limit) entries = firstOf(entries, limit + 1);
  }
  entries = firstOf(entries, limit + 1);

  const page = entries.slice(0, limit);
  const last = entries.length > limit ? page.at(-1) : undefined;
  const isEncoded = query.get('encoding-type') === 'url';
  const encode = isEncoded ? encodePath : String;
  reply.document('ListMultipartUploadsResult', {
    Bucket: bucket,
    KeyMarker: encode(keyMarker),
    UploadIdMarker: idMarker,
    NextKeyMarker: last && encode(last.key),
    NextUploadIdMarker: last?.upload?.id,
    Prefix: encode(prefix) || undefined,
    Delimiter: encode(delimiter) || undefined,
    MaxUploads: limit,
    EncodingType: isEncoded ? 'url' : undefined,
    IsTruncated: last !== undefined,
    Upload: page.flatMap(({ key, upload }) =>
      upload
        ? {
            Key: encode(key),
            UploadId: upload.id,
            Initiated: isoTime(upload.initiatedMs),
            ...upload.details,
          }
        : [],
    ),
    CommonPrefixes: page.flatMap(({ key, upload }) => (upload ? [] : { Prefix: encode(key) })),
  });
}

function entryOf(upload: OpenUpload, prefix: string, delimiter: string): Entry {
  const at = delimiter === '' ? -1 : upload.key.indexOf(delimiter, prefix.length);
  const key = at < 0 ? upload.key : upload.key.slice(0, at + delimiter.length);
  return { key, bytes: Buffer.from(key), upload: at < 0 ? upload : undefined };
}

/** Sorts by key and id, with each common prefix once. */
function firstOf(entries: Entry[], count: number): Entry[] {
  const idOf = ({ upload }: Entry): string => upload?.id ?? '';
  entries.sort((a, b) => Buffer.compare(a.bytes, b.bytes) || idOf(a).localeCompare(idOf(b), 'en'));
  return entries
    .filter(({ key, upload }, at) => upload || key !== entries[at - 1]?.key)
    .slice(0, count);
}
