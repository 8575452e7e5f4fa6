/**
 * The text formats of S3: percent-encoding, metadata headers, ETags and XML. Its documents are
 * flat, with no element nested in one of the same name, so a search for tags parses them. No entity
 * is ever defined.
 */
import { matching, type Validator } from '@ds/internal';

const METADATA_HEADER = 'x-amz-meta-';
/** S3 stores these with an object. Here they are metadata, named `http.<header>`. */
export const STORED_HEADERS: readonly string[] = [
  'cache-control',
  'content-disposition',
  'content-encoding',
  'content-language',
  'expires',
];
const STORED_PREFIX = 'http.';
export const XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';

export const BUCKET: Validator<string> = matching(
  'a bucket name: letters, digits, ".", "_" and "-", starting with a letter or digit',
  /^[a-z0-9][\w.-]{0,254}$/i,
);

/** Encodes everything but the unreserved characters of RFC 3986, as signatures require. */
export function encodeComponent(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

export function encodePath(path: string): string {
  return /^[\w./~-]*$/.test(path) ? path : encodeComponent(path).replaceAll('%2F', '/');
}

/** Decodes a part of a query, or a key in a listing, where `+` is a space. */
export function decodeComponent(text: string): string {
  return decodeURIComponent(text.replaceAll('+', ' '));
}

/** The header that carries an entry of an object's metadata. */
export function headerOf(name: string): string {
  return STORED_HEADERS.find((each) => STORED_PREFIX + each === name) ?? METADATA_HEADER + name;
}

/** The metadata among headers with lower-case names. */
export function metadataOf(headers: Iterable<readonly [string, unknown]>): Record<string, string> {
  const entries: [string, string][] = [];
  for (const [name, given] of headers) {
    const value = String(given);
    if (name.startsWith(METADATA_HEADER)) entries.push([name.slice(METADATA_HEADER.length), value]);
    if (!STORED_HEADERS.includes(name)) continue;
    const kept = name === 'content-encoding' ? withoutAwsChunked(value) : value.trim();
    if (kept !== '') entries.push([STORED_PREFIX + name, kept]);
  }
  return Object.fromEntries(entries);
}

/** This encoding describes the upload, not the object. */
function withoutAwsChunked(encodings: string): string {
  const kept = encodings.split(',').filter((each) => each.trim() !== 'aws-chunked');
  return kept.join(',').trim();
}

export function etagOf(version: string): string {
  return `"${version}"`;
}

export function versionOf(etag: string): string {
  return etag.trim().replace(/^(W\/)?"(.*)"$/, '$2');
}

export interface XmlFields {
  readonly [name: string]: string | number | boolean | undefined | XmlFields | XmlFields[];
}

/** An array repeats its element, and `undefined` omits it. All text is escaped. */
export function toXml(fields: XmlFields): string {
  let xml = '';
  for (const [name, value] of Object.entries(fields)) {
    for (const item of Array.isArray(value) ? value : [value]) {
      if (item === undefined) continue;
      xml += `<${name}>${typeof item === 'object' ? toXml(item) : escapeText(String(item))}</${name}>`;
    }
  }
  return xml;
}

export function xmlRoot(name: string, fields: XmlFields): string {
  const namespace = name === 'Error' ? '' : ' xmlns="http://s3.amazonaws.com/doc/2006-03-01/"';
  return `<${name}${namespace}>${toXml(fields)}</${name}>`;
}

function escapeText(text: string): string {
  return text.replace(/[<>&"]|[^ -\uffff]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** The contents of every element `name` that has an end tag. Cost: linear in the document. */
export function elementsOf(xml: string, name: string): string[] {
  const opening = new RegExp(`<${name}(\\s[^<>]*)?>`, 'g');
  const contents: string[] = [];
  while (opening.test(xml)) {
    const end = xml.indexOf(`</${name}>`, opening.lastIndex);
    if (end < 0) break;
    contents.push(xml.slice(opening.lastIndex, end));
    opening.lastIndex = end;
  }
  return contents;
}

const ENTITIES: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
};

/** The text of the first element `name`. */
export function textOf(xml: string, name: string): string | undefined {
  return elementsOf(xml, name)[0]?.replace(
    /&(lt|gt|amp|quot|apos|#\d{1,7}|#x[0-9a-fA-F]{1,6});/g,
    (reference, entity: string) => {
      if (!entity.startsWith('#')) return ENTITIES[entity]!;
      const codePoint = Number(`0${entity.slice(1)}`);
      return codePoint <= 0x10ffff ? String.fromCodePoint(codePoint) : reference;
    },
  );
}
