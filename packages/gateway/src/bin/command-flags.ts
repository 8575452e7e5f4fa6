/** The options of `ds-gateway`. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isPlainObject } from '@ds/internal';

export interface Flags {
  readonly settings: string;
  readonly services?: string;
  readonly keyFile?: string;
  readonly caFile?: string;
  readonly options?: string;
  /** In milliseconds. */
  readonly notice: number;
  readonly check?: true;
}

/** Loads the module of `--options`. */
export async function importOptions(file: string | undefined): Promise<object> {
  if (file === undefined) return {};
  const { default: options } = await import(pathToFileURL(resolve(file)).href);
  if (isPlainObject(options)) return options;
  throw new TypeError(`--options: ${file} must export an object of options as its default`);
}
