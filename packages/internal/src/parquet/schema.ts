/** The meaning of a schema's annotations. Source: parquet-format, "LogicalTypes.md". */
import type { SchemaElement, SchemaTree } from 'hyparquet';

/** `'integer'` has 64 bits, and `'number'` is any type that hyparquet decodes as a number. */
export type LeafType =
  | { readonly kind: 'boolean' | 'number' | 'float' | 'float16' | 'uint32' | 'integer' | 'uint64' }
  | { readonly kind: 'text' | 'json' | 'uuid' | 'binary' | 'fixed' | 'geometry' }
  | { readonly kind: 'date' | 'interval' | 'int96' }
  | { readonly kind: 'decimal'; readonly scale: number; readonly precision: number }
  | { readonly kind: 'timestamp'; readonly digits: SecondDigits };

/** The digits of a second's fraction: milliseconds, microseconds or nanoseconds. */
export type SecondDigits = 3 | 6 | 9;

/** A top-level column. */
export interface Column {
  readonly name: string;
  readonly tree: SchemaTree;
  /** Undefined for a list, struct, map or variant. */
  readonly type: LeafType | undefined;
  /** Its leaves are the chunks of each row group from `firstLeaf` to before `endLeaf`. */
  readonly firstLeaf: number;
  readonly endLeaf: number;
}

const DIGITS = { MILLIS: 3, MICROS: 6, NANOS: 9 } as const;

export function columnsOf(root: SchemaTree): Column[] {
  let endLeaf = 0;
  return root.children.map((tree) => {
    const firstLeaf = endLeaf;
    endLeaf += countLeaves(tree);
    const isFlat = tree.children.length === 0 && !isRepeated(tree);
    const type = isFlat ? leafTypeOf(tree.element) : undefined;
    return { name: tree.element.name, tree, type, firstLeaf, endLeaf };
  });
}

function countLeaves({ element, children }: SchemaTree): number {
  if (children.length === 0) return element.type === undefined ? 0 : 1;
  return children.reduce((sum, child) => sum + countLeaves(child), 0);
}

export function isRepeated({ element }: SchemaTree): boolean {
  return element.repetition_type === 'REPEATED';
}

/** The logical type, or else the converted type that older writers use instead. */
export function annotationOf({ logical_type, converted_type }: SchemaElement): string | undefined {
  // DuckDB's intervals, and the annotations of later versions, have no logical type that we know.
  const logical = logical_type?.type === 'NULL' ? undefined : logical_type?.type;
  return logical ?? converted_type;
}

export function leafTypeOf(element: SchemaElement): LeafType {
  const logical = element.logical_type;
  if (logical?.type === 'TIMESTAMP') return { kind: 'timestamp', digits: DIGITS[logical.unit] };
  if (logical?.type === 'INTEGER' && !logical.isSigned) return unsignedTypeOf(element);
  switch (annotationOf(element)) {
    case 'DECIMAL': {
      const { scale = 0, precision = 0 } = logical?.type === 'DECIMAL' ? logical : element;
      return { kind: 'decimal', scale, precision };
    }
    case 'TIMESTAMP_MILLIS':
      return { kind: 'timestamp', digits: 3 };
    case 'TIMESTAMP_MICROS':
      return { kind: 'timestamp', digits: 6 };
    case 'UINT_32':
    case 'UINT_64':
      return unsignedTypeOf(element);
    case 'STRING':
    case 'UTF8':
    case 'ENUM':
      return { kind: 'text' };
    case 'JSON':
      return { kind: 'json' };
    case 'UUID':
      return { kind: 'uuid' };
    case 'DATE':
      return { kind: 'date' };
    case 'INTERVAL':
      return { kind: 'interval' };
    case 'FLOAT16':
      return { kind: 'float16' };
    case 'GEOMETRY':
    case 'GEOGRAPHY':
      return { kind: 'geometry' };
    default:
      return { kind: PHYSICAL[element.type ?? 'BYTE_ARRAY'] };
  }
}

function unsignedTypeOf({ type }: SchemaElement): LeafType {
  return { kind: type === 'INT64' ? 'uint64' : 'uint32' };
}

const PHYSICAL = {
  BOOLEAN: 'boolean',
  INT32: 'number',
  INT64: 'integer',
  INT96: 'int96',
  FLOAT: 'float',
  DOUBLE: 'number',
  BYTE_ARRAY: 'binary',
  FIXED_LEN_BYTE_ARRAY: 'fixed',
} as const;
