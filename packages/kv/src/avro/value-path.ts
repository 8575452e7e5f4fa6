/** Finds the part of a value that its schema rejects. It runs only after an encoding has failed. */
import { Buffer } from 'node:buffer';
import { isPropertyBag, type Type } from './corrections.ts';

type Part = readonly [step: string, type: Type, value: unknown];

/**
 * The longest path that is reported for a rejected value. Each step of the search encodes the
 * value's parts again, so the search stops early in a deeply nested value.
 */
const MAX_STEPS = 32;
const NOWHERE = /* @__PURE__ */ Buffer.alloc(0);

/** `path` is like `orders[2].address.city`, and empty for the whole value. */
export function rejectedPart(root: Type, whole: unknown): { path: string; value: unknown } {
  let [path, type, value]: Part = ['', root, whole];
  for (let steps = 0; steps < MAX_STEPS; steps += 1) {
    const part: Part | undefined = partsOf(type, value).find(isRejected);
    if (part === undefined) break;
    path += part[0];
    [, type, value] = part;
  }
  return { path: path.replace(/^\./, ''), value };
}

function isRejected([, type, value]: Part): boolean {
  try {
    type.encode(value, NOWHERE);
    return false;
  } catch {
    return true;
  }
}

function partsOf(type: Type, value: unknown): Part[] {
  if (type.typeName === 'union:unwrapped') {
    const branch = type.types[type._getIndex(value) ?? -1];
    return branch ? [['', branch, value]] : [];
  }
  if (type.typeName === 'array' && Array.isArray(value)) {
    return Array.from(value, (item, at) => [`[${at}]`, type.itemsType, item]);
  }
  if (!isPropertyBag(value)) return [];
  switch (type.typeName) {
    case 'record':
    case 'error':
      return type.fields
        .filter((field) => value[field.name] !== undefined || field.defaultValue() === undefined)
        .map(({ name, type }) => [`.${name}`, type, value[name]]);
    case 'map':
      return Object.entries(value).map(([key, item]) => {
        return [`[${JSON.stringify(key.slice(0, 80))}]`, type.valuesType, item];
      });
    case 'union:wrapped':
      return type.types
        .filter(({ branchName }) => Object.hasOwn(value, branchName!))
        .map((branch) => [`.${branch.branchName}`, branch, value[branch.branchName!]]);
    default:
      return [];
  }
}
