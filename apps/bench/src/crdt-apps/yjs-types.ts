/** The part of Yjs that the benchmarks use. */
import type { Fields } from './applications.ts';

export interface YMap {
  get(key: string): YMap;
  set(key: string, value: unknown): void;
  toJSON(): Fields;
}

interface YText {
  insert(at: number, text: string): void;
  delete(at: number, count: number): void;
  format(at: number, count: number, marks: object): void;
  toDelta(): { insert: string }[];
}

export interface YjsDocument {
  clientID: number;
  getArray(): { push(items: YMap[]): void; get(index: number): YMap; toJSON(): Fields[] };
  getMap(): YMap;
  getText(): YText;
  transact(work: () => void): void;
  on(event: 'update', listener: (update: Uint8Array) => void): void;
}

export interface Yjs {
  Doc: new () => YjsDocument;
  Map: new (entries: [string, unknown][]) => YMap;
  UndoManager: new (scope: object, options: object) => object;
  applyUpdate(document: YjsDocument, update: Uint8Array): void;
  encodeStateAsUpdate(document: YjsDocument): Uint8Array;
}
