/**
 * The use of msgpackr. It has an entry of its own, because msgpackr has side effects: a bundler
 * can leave it out only if it can leave out the whole file that imports it.
 */
/*! Includes msgpackr: MIT License, Copyright (c) 2020 Kris Zyp; see THIRD-PARTY-NOTICES of @ds/storage. */
import { Packr, RESET_BUFFER_MODE, REUSE_BUFFER_MODE } from 'msgpackr/pack';

export interface PackerOptions {
  /** The field names of the objects that values may refer to by number. */
  readonly structures: readonly (readonly string[])[];
  /** Part of the stored format, because the numbers of inline structures start there. */
  readonly maxStructures: number;
  /** Whether a new structure gets a number. Otherwise the value defines it inline. */
  mayShare(fields: readonly string[]): boolean;
  /** Receives all shared structures when a value has added some. */
  onShared(structures: readonly (readonly string[])[]): void;
}

type Packed = Uint8Array & { readonly start: number; readonly end: number };

export interface Packer {
  /** The content is from `start` to `end`. Valid until the next call. */
  pack(value: unknown): Packed;
  /** Decodes `bytes[0, end)`. The result shares nothing with them. */
  unpack(bytes: Uint8Array, end: number): unknown;
}

/** The structures that the first byte of a reference can select. */
const FIRST_BYTE_STRUCTURES = 64;

export function createPacker(options: PackerOptions): Packer {
  let { structures } = options;
  const settings = {
    moreTypes: true,
    copyBuffers: true,
    useToJSON: false,
    maxSharedStructures: options.maxStructures,
  };
  // Copies, because msgpackr attaches its own state to these arrays.
  const copies = (length: number): string[][] =>
    Array.from({ length }, (_, number) => [...(structures[number] ?? [])]);

  // A value refers to its own inline structures with two bytes. msgpackr reads the second only if
  // the first selects a shared structure, so the decoder gets empty ones for the unused numbers.
  const newDecoder = (): Packr =>
    new Packr({
      ...settings,
      getStructures: () => copies(Math.max(structures.length, FIRST_BYTE_STRUCTURES)),
    });
  let decoder: Packr | undefined;

  const encoder = new Packr({
    ...settings,
    shouldShareStructure: options.mayShare,
    getStructures: () => copies(structures.length),
    saveStructures: (all: object): void => {
      structures = Array.from(all as string[][], (fields) => [...fields]);
      decoder = undefined;
      options.onShared(structures);
    },
  });
  const pack = (value: unknown): Packed =>
    encoder.pack(value, REUSE_BUFFER_MODE | RESET_BUFFER_MODE) as never;

  return {
    pack: (value) => {
      const before = structures;
      const packed = pack(value);
      // In the value that takes the last shared number, msgpackr can give one inline number to two
      // structures. A second pass adds no shared structure, and so cannot.
      return structures === before ? packed : pack(value);
    },
    unpack: (bytes, end) => {
      decoder ??= newDecoder();
      return decoder.unpack(bytes, end);
    },
  };
}
