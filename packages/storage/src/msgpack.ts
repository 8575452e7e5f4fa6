/**
 * The use of msgpackr. It has an entry of its own, because msgpackr has side effects: a bundler
 * can leave it out only if it can leave out the whole file that imports it.
 */
/*! Includes msgpackr: MIT License, Copyright (c) 2020 Kris Zyp; see the LICENSE of that package. */
import { Packr, RESET_BUFFER_MODE, REUSE_BUFFER_MODE } from 'msgpackr/pack';

/** @private */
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

/** @private */
export interface Packer {
  /** The content is from `start` to `end`, or else the whole result. Valid until the next call. */
  pack(value: unknown): Uint8Array & { readonly start?: number; readonly end?: number };
  /** Decodes `bytes[0, end)`. The result shares nothing with them. */
  unpack(bytes: Uint8Array, end: number): unknown;
}

/** @private */
export function createPacker(options: PackerOptions): Packer {
  let { structures } = options;
  const settings = {
    moreTypes: true,
    copyBuffers: true,
    useToJSON: false,
    maxSharedStructures: options.maxStructures,
    shouldShareStructure: options.mayShare,
    // Copies, because msgpackr attaches its own state to these arrays.
    getStructures: () => structures.map((fields) => [...fields]),
    saveStructures: (all: object): void => {
      structures = Array.from(all as string[][], (fields) => [...fields]);
      options.onShared(structures);
    },
  };
  const packr = new Packr(settings);
  return {
    pack: (value) => packr.pack(value, REUSE_BUFFER_MODE | RESET_BUFFER_MODE) as never,
    unpack: (bytes, end) => packr.unpack(bytes, end),
  };
}
