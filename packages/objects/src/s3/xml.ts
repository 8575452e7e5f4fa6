/**
 * Writes and reads the XML documents of S3.
 *
 * A key may contain control characters, which XML 1.0 forbids and S3 sends anyway. The parser is
 * xmldom because it keeps them: a stricter parser rejects such a document, and one that drops them
 * would delete another key. It expands no entity that a document defines.
 */
import { DOMParser, type Element, onErrorStopParsing } from '@xmldom/xmldom';

export type XmlElement = Element;

export const XML_DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n';
/** Bounds the tree's memory. The largest document, a completion of 10,000 parts, has fewer tags. */
const MAX_TAGS = 200_000;

export interface XmlFields {
  readonly [name: string]: string | number | boolean | undefined | XmlFields | XmlFields[];
}

/** An array repeats its element, and `undefined` omits it. All text is escaped. */
function toXml(fields: XmlFields): string {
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

/**
 * The root element. Whitespace may precede it, which a server sends to keep a connection alive.
 * @throws {Error} if the text is not well-formed XML
 */
export function parseXml(text: string): XmlElement {
  if (text.split('<', MAX_TAGS + 1).length > MAX_TAGS) {
    throw new RangeError(`the document has at least ${MAX_TAGS} tags`);
  }
  const parser = new DOMParser({
    onError: onErrorStopParsing,
    locator: false,
    // A carriage return or U+2028 in a key must not become a line feed.
    normalizeLineEndings: (source) => source,
  });
  return parser.parseFromString(text.trim(), 'text/xml').documentElement!;
}

/** The child elements, or only those called `name`, in any namespace. */
export function childrenOf(parent: XmlElement | undefined, name?: string): XmlElement[] {
  const children: XmlElement[] = [];
  for (let node = parent?.firstChild; node; node = node.nextSibling) {
    if (node.nodeType !== node.ELEMENT_NODE) continue;
    if (name === undefined || node.localName === name) children.push(node as XmlElement);
  }
  return children;
}

/** The text of the first child element `name`. */
export function textOf(parent: XmlElement | undefined, name: string): string | undefined {
  return childrenOf(parent, name)[0]?.textContent ?? undefined;
}
