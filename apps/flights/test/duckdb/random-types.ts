/**
 * Random SQL types and values. A value that we have read is turned back into a literal, and DuckDB
 * decides whether that is the value in its file.
 */
import { quote } from './duckdb.ts';

export class Random {
  #state: number;

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1);
  }

  /** An integer from 0 to before `limit`, by the finalizer of MurmurHash3 on a counter. */
  below(limit: number): number {
    this.#state = (this.#state + 0x9e3779b9) | 0;
    let bits = Math.imul(this.#state ^ (this.#state >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return Math.floor((((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32) * limit);
  }

  pick<const Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  list<Item>(length: number, item: (at: number) => Item): Item[] {
    return Array.from({ length }, (_, at) => item(at));
  }

  digits(length: number, alphabet = '0123456789'): string {
    return this.list(length, () => this.pick([...alphabet])).join('');
  }
}

export interface SqlType {
  readonly name: string;
  /** What filters can compare it with. */
  readonly operand?: 'same' | 'number' | 'time';
  /** A random literal, which is not null. */
  draw(random: Random): string;
  /** The literal of a value that is not null, in any representation that we return. */
  literal(value: unknown): string;
}

export function literalOf(type: SqlType, value: unknown): string {
  return `CAST(${value === null ? 'NULL' : type.literal(value)} AS ${type.name})`;
}

export function drawNullable(type: SqlType, random: Random): string {
  return `CAST(${random.below(5) === 0 ? 'NULL' : type.draw(random)} AS ${type.name})`;
}

function scalar(
  name: string,
  operand: SqlType['operand'],
  text: (random: Random) => string,
  textOf: (value: never) => string = String,
): SqlType {
  return {
    name,
    ...(operand && { operand }),
    draw: (random) => quote(text(random)),
    literal: (value) => quote(textOf(value as never)),
  };
}

function integer(name: string, bits: number, isSigned: boolean): SqlType {
  return scalar(name, 'number', (random) => {
    const half = 2n ** BigInt(bits - 1);
    const value = random.pick([
      BigInt(random.digits(20)),
      BigInt(random.below(9)),
      half,
      half - 1n,
      -1n,
    ]);
    return String(isSigned ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value));
  });
}

function float(name: string): SqlType {
  const special = ['NaN', 'Infinity', '-Infinity', '-0.0', '4.7', '0.1', '1e-30', '3e38'];
  return scalar(name, 'number', (random) =>
    random.below(4) === 0 ? random.pick(special) : `${random.digits(2)}.${random.digits(1)}`,
  );
}

function decimal(random: Random): SqlType {
  const precision = random.pick([4, 9, 15, 18, 28, 38]);
  const scale = random.pick([0, 2, random.below(precision), precision]);
  const most = random.pick([3, 38]);
  return scalar(`DECIMAL(${precision}, ${scale})`, 'number', (random) => {
    const whole = random.digits(Math.min(most, precision - scale));
    return `${random.pick(['', '-'])}0${whole}.${random.digits(Math.min(most, scale))}`;
  });
}

/** Batch jobs read times as milliseconds, whose text has the digits of the fraction. */
function timeText(value: Date | number | string): string {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === 'string' && !/^-?[\d.]+$/.test(value)) return value;
  // A job has a finite number for `infinity`, and a scan has Infinity.
  if (Math.abs(Number(value)) >= 2 ** 63 / 1_000) return String(Number(value) / 0);
  const [whole, fraction = ''] = String(value).split('.');
  const ns = BigInt(whole + fraction.padEnd(6, '0'));
  const extra = ((ns % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const iso = new Date(Number((ns - extra) / 1_000_000n)).toISOString();
  return iso.replace('Z', `${String(extra).padStart(6, '0')}Z`);
}

function time(name: string, digits: number, years: readonly string[]): SqlType {
  const text = (random: Random): string => {
    if (random.below(30) === 0) return random.pick(['infinity', '-infinity']);
    const day = `${random.pick(years)}-12-3${random.below(2)}`;
    const fraction = random.digits(random.pick([0, digits])) || '0';
    return name === 'DATE' ? day : `${day} 23:59:5${random.below(10)}.${fraction}Z`;
  };
  return scalar(name, 'time', text, timeText);
}

const YEARS = ['0001', '1582', '1969', '2024', '2024', '9999'];
const WORDS = ['', ' ', 'a', 'b', "it's", 'é', '😀', '\uff5e', '\ufeffa', '__proto__', 'a,"\n'];

function bytesText(value: Uint8Array | string): string {
  return Buffer.from(value).toString('hex').replace(/../g, '\\x$&');
}

const SCALARS: readonly (SqlType | ((random: Random) => SqlType))[] = [
  scalar('BOOLEAN', 'same', (random) => random.pick(['true', 'false'])),
  ...(['TINYINT', 'SMALLINT', 'INTEGER', 'BIGINT'] as const).flatMap((name, at) => [
    integer(name, 8 << at, true),
    integer(`U${name}`, 8 << at, false),
  ]),
  float('FLOAT'),
  float('DOUBLE'),
  decimal,
  decimal,
  decimal,
  scalar('VARCHAR', 'same', (random) => random.pick(WORDS) + random.pick(WORDS)),
  scalar('UUID', 'same', (random) => random.digits(32, '0189abef')),
  time('DATE', 0, YEARS),
  time('TIMESTAMP_MS', 3, YEARS),
  time('TIMESTAMP', 6, YEARS),
  time('TIMESTAMPTZ', 6, YEARS),
  time('TIMESTAMP_NS', 9, ['1700', '1969', '2024']),
];

/** These are not used as the keys of maps. */
const OTHERS: readonly SqlType[] = [
  scalar('BLOB', undefined, (random) => random.pick(['', 'ab', '\\x00', '\\xff']), bytesText),
  scalar(
    'INTERVAL',
    undefined,
    (random) => `${random.below(30)} months ${random.below(99)} days ${random.below(1e9)} ms`,
    (value: Record<string, number>) =>
      `${value.months} months ${value.days} days ${value.milliseconds} ms`,
  ),
  {
    name: 'TIME',
    draw: (random) => quote(`23:0${random.digits(1)}:59.${random.digits(6)}`),
    literal: (micros) => `TIME '00:00' + to_microseconds(${micros})`,
  },
];

function scalarType(random: Random): SqlType {
  const type = random.pick(SCALARS);
  return typeof type === 'function' ? type(random) : type;
}

export function randomType(random: Random, depth = 0): SqlType {
  const kind = depth < 2 ? random.below(12) : 3 + random.below(9);
  if (kind > 2) return kind === 3 ? random.pick(OTHERS) : scalarType(random);
  const item = randomType(random, depth + 1);
  if (kind === 0) {
    return {
      name: `${item.name}[]`,
      draw: (random) => `[${random.list(random.below(4), () => drawNullable(item, random))}]`,
      literal: (items) => `[${(items as unknown[]).map((each) => literalOf(item, each))}]`,
    };
  }
  if (kind === 1) {
    const fields = [
      [random.pick(['a', 'a.b', '__proto__', 'value']), item],
      ['z', randomType(random, depth + 1)],
    ] as const;
    const struct = (text: (name: string, type: SqlType) => string): string =>
      `{${fields.map(([name, type]) => `${quote(name)}: ${text(name, type)}`)}}`;
    return {
      name: `STRUCT(${fields.map(([name, type]) => `"${name}" ${type.name}`)})`,
      draw: (random) => struct((_, type) => drawNullable(type, random)),
      literal: (value) => struct((name, type) => literalOf(type, (value as never)[name])),
    };
  }
  const key = scalarType(random);
  // An object orders integer keys by value, so both sides sort the entries.
  const map = (entries: string[]): string =>
    `map_from_entries(list_sort(CAST([${entries}] AS STRUCT(k ${key.name}, v ${item.name})[])))`;
  return {
    name: `MAP(${key.name}, ${item.name})`,
    draw(random) {
      const keys = random.list(random.below(4), () => `CAST(${key.draw(random)} AS ${key.name})`);
      const distinct = `list_sort(list_distinct(CAST([${keys}] AS ${key.name}[])))`;
      const values = `[${random.list(3, () => drawNullable(item, random))}]`;
      return `map(${distinct}, ${values}[1:len(${distinct})])`;
    },
    literal: (value) =>
      map(
        Object.entries(value as object).map(
          ([name, each]) => `{k: ${literalOf(key, name)}, v: ${literalOf(item, each)}}`,
        ),
      ),
  };
}
