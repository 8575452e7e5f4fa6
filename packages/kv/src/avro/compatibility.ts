/**
 * Decides whether a reader's schema can read every value that a writer's schema can write.
 *
 * The schemas are walked side by side. A pair of records that is met again counts as compatible for
 * the moment, which ends the walk of recursive schemas; its faults are reported where it was first
 * met. Source: Apache Avro specification, "Schema Resolution".
 */
import { checkOptions, required } from '@ds/internal';
import {
  type Annotated,
  type AvroSchema,
  anySchema,
  branchName,
  type NamedSchema,
  parseSchema,
  type Schema,
} from './schema.ts';

/**
 * What a new schema must guarantee towards every earlier one. `'backward'`: it reads their data.
 * `'forward'`: they read its data. `'full'`: both.
 */
export type Compatibility = 'backward' | 'forward' | 'full' | 'none';

/** One reason why a reader's schema cannot read a writer's data. */
export interface Incompatibility {
  /** A JSON pointer into the reader's schema; an index after a union is that of the writer's branch. */
  readonly path: string;
  /** What differs at that place. */
  readonly message: string;
}

type RecordSchema = Extract<Schema, { kind: 'record' }>;

/** The types that can read each writer's type besides itself. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  int: ['long', 'float', 'double'],
  long: ['float', 'double'],
  float: ['double'],
  string: ['bytes'],
  bytes: ['string'],
};

/**
 * Lists the reasons why `reader` cannot read all data of `writer`; none if it can. It needs neither
 * a registry nor avsc.
 *
 * @throws {AvroError} `AVRO_INVALID_SCHEMA`
 */
export function checkCompatibility(schemas: {
  /** The schema that values are read as. */
  readonly reader: AvroSchema;
  /** The schema that they were written with. */
  readonly writer: AvroSchema;
}): Incompatibility[] {
  const fields = { reader: required(anySchema), writer: required(anySchema) };
  const { reader, writer } = checkOptions('checkCompatibility', schemas, fields);
  return incompatibilities(parseSchema(reader).root, parseSchema(writer).root);
}

export function incompatibilities(reader: Schema, writer: Schema): Incompatibility[] {
  const resolution = new Resolution();
  resolution.check(reader, writer, '');
  return resolution.faults;
}

/** What a reader cannot hold of a writer's values. */
export interface LostParts {
  /** The fields that it skips, and the types that it rounds. */
  readonly lost: readonly string[];
  /** The symbols, as `Enum.SYMBOL`, that it replaces by its default. */
  readonly unknownSymbols: readonly string[];
}

export function lostParts(reader: Schema, writer: Schema): LostParts {
  const resolution = new Resolution();
  resolution.check(reader, writer, '');
  return { lost: resolution.lost, unknownSymbols: [...resolution.unknownSymbols] };
}

/** The logical types of Avro 1.12. The specification has readers ignore any other. */
const SPECIFIED =
  /^(decimal\(.*|big-decimal|uuid|date|duration|time-(millis|micros)|(local-)?timestamp-(millis|micros|nanos))$/;

/** Where two schemas give the same bytes another meaning, such as another unit or scale. */
export function changesOfMeaning(reader: Schema, writer: Schema): Incompatibility[] {
  const resolution = new Resolution((logicalType) =>
    SPECIFIED.test(logicalType) ? logicalType.replace(/\(\d+, /, '(') : undefined,
  );
  resolution.check(reader, writer, '');
  return resolution.faults;
}

export function describe(faults: readonly Incompatibility[]): string {
  const shown = faults.slice(0, 3).map(({ path, message }) => `${message} (at ${path})`);
  return shown.join('; ') + (faults.length > 3 ? `; and ${faults.length - 3} more` : '');
}

const INEXACT_PROMOTION = /^(int float|long float|long double|bytes string)$/;

class Resolution {
  readonly faults: Incompatibility[] = [];
  readonly lost: string[] = [];
  readonly unknownSymbols = new Set<string>();
  readonly #visited = new Set<string>();
  readonly #meaningOf: (logicalType: string) => string | undefined;

  constructor(meaningOf = (logicalType: string): string | undefined => logicalType) {
    this.#meaningOf = meaningOf;
  }

  check(reader: Schema, writer: Schema, path: string): void {
    if (writer.kind === 'union') {
      for (const [index, branch] of writer.branches.entries()) {
        this.check(reader, branch, reader.kind === 'union' ? `${path}/${index}` : path);
      }
      return;
    }
    const match = reader.kind === 'union' ? branchFor(reader.branches, writer) : reader;
    if (match === undefined || !matches(match, writer)) {
      const readerName = reader.kind === 'union' ? 'any branch of the union' : branchName(reader);
      const isRenamed = 'name' in reader && reader.kind === writer.kind;
      const message = `${branchName(writer)} cannot be read as ${readerName}`;
      this.#fail(isRenamed ? `${path}/name` : path, message);
    } else this.#checkContents(match, writer, path);
  }

  #checkContents(reader: Schema, writer: Schema, path: string): void {
    const [wanted, written] = [reader, writer].map((each) => (each as Annotated).logicalType);
    const [expected, stored] = [wanted, written].map((each) => each && this.#meaningOf(each));
    if (expected && stored && expected !== stored) {
      // The bytes would decode, but milliseconds would be taken for microseconds.
      this.#fail(`${path}/logicalType`, `${written} cannot be read as ${wanted}`);
    } else if ('items' in reader && 'items' in writer) {
      this.check(
        reader.items,
        writer.items,
        `${path}/${reader.kind === 'map' ? 'values' : 'items'}`,
      );
    } else if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size) {
      this.#fail(`${path}/size`, `${writer.size} bytes cannot be read as ${reader.size}`);
    } else if (reader.kind === 'enum' && writer.kind === 'enum') {
      const known = new Set(reader.symbols);
      const missing = writer.symbols.filter((symbol) => !known.has(symbol));
      for (const symbol of missing) this.unknownSymbols.add(`${writer.name}.${symbol}`);
      if (missing.length === 0 || reader.hasDefault) return;
      this.#fail(
        `${path}/symbols`,
        `${reader.name} has no default and lacks ${missing.join(', ')}`,
      );
    } else if (reader.kind === 'record' && writer.kind === 'record') {
      this.#checkFields(reader, writer, path);
    } else if (INEXACT_PROMOTION.test(`${writer.kind} ${reader.kind}`)) {
      this.lost.push(`${writer.kind} at ${path}`);
    }
  }

  #checkFields(reader: RecordSchema, writer: RecordSchema, path: string): void {
    const pair = `${reader.name} ${writer.name}`;
    if (this.#visited.has(pair)) return;
    this.#visited.add(pair);
    const written = new Map(writer.fields.map((field) => [field.name, field]));
    for (const [index, { name, aliases, type, hasDefault }] of reader.fields.entries()) {
      const at = `${path}/fields/${index}`;
      const sources = [...new Set([name, ...aliases])].flatMap((each) => written.get(each) ?? []);
      if (sources.length > 1) this.#fail(at, `the aliases of ${name} match several written fields`);
      else if (sources[0] !== undefined) this.check(type, sources[0].type, `${at}/type`);
      else if (!hasDefault) this.#fail(at, `the field ${name} is not written and has no default`);
    }

    const read = new Set(reader.fields.flatMap(({ name, aliases }) => [name, ...aliases]));
    for (const name of written.keys()) {
      if (!read.has(name)) this.lost.push(`${writer.name}.${name}`);
    }
  }

  #fail(path: string, message: string): void {
    this.faults.push({ path: path || '/', message });
  }
}

/** The reader's branch for `writer`: that of the same type, or else the first that matches. */
function branchFor(branches: readonly Schema[], writer: Schema): Schema | undefined {
  const candidates = branches.filter((branch) => matches(branch, writer));
  return candidates.find((branch) => branchName(branch) === branchName(writer)) ?? candidates[0];
}

/** Whether the types correspond, regardless of their contents. */
function matches(reader: Schema, writer: Schema): boolean {
  if (reader.kind !== writer.kind) return PROMOTIONS[writer.kind]?.includes(reader.kind) ?? false;
  if (!('name' in reader)) return true;
  const written = unqualified((writer as NamedSchema).name);
  return [reader.name, ...reader.aliases].some((name) => unqualified(name) === written);
}

export function unqualified(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}
