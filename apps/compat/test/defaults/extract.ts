/**
 * Reads the defaults and limits of a checkout from its sources. Each is named by its package and
 * declaration, and not by its file, so that code can move.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { publicPackages } from '../api/releases.ts';

export interface Recording {
  /** For each documented option, the literal that its `@default` begins with, or null for prose. */
  readonly defaults: Record<string, string | null>;
  /** The bounds of options, and the `MAX_` constants that a message quotes. */
  readonly maximums: Record<string, number>;
  readonly minimums: Record<string, number>;
}

const LITERAL =
  /^`?(-?\d+(?:[,_]\d{3})*(?:\.\d+)?(?: ?(?:[KMG]i?B|ms|s)\b)?|true\b|false\b|'[^']*')/;
const RANGE_VALIDATORS = ['integer', 'number'];

export function extract(checkout: string): Recording {
  const recording: Recording = { defaults: {}, maximums: {}, minimums: {} };
  for (const { name, directory } of publicPackages(checkout)) {
    const paths = readdirSync(join(directory, 'src'), { recursive: true, encoding: 'utf8' });
    const files = paths.filter((path) => path.endsWith('.ts')).sort();
    const texts = files.map((path) => readFileSync(join(directory, 'src', path), 'utf8'));
    const quoted = new Set(texts.flatMap((text) => text.match(/(?<=\$\{)MAX_\w+/g) ?? []));
    for (const [at, path] of files.entries()) {
      // Until 0.5.0, that package was a folder of `@ds/cluster`.
      const owner = /^raft-store[/\\]/.test(path) ? '@ds/raft-store' : name;
      extractFile(owner, texts[at]!, quoted, recording);
    }
  }
  return recording;
}

/** Where declarations of one package share a name, the loosest bound is kept, so that a new one is no change. */
export function extractFile(
  owner: string,
  text: string,
  quoted: ReadonlySet<string>,
  { defaults, maximums, minimums }: Recording,
): void {
  if (!/@default|MAX_|\b(integer|number)\(/.test(text)) return;
  const source = ts.createSourceFile('file.ts', text, ts.ScriptTarget.Latest, true);
  const constants = new Map<string, number>();
  const atMost = (name: string, value: number | undefined): void => {
    if (value !== undefined) maximums[name] = Math.max(value, maximums[name] ?? value);
  };
  function visit(node: ts.Node, path: string): void {
    const isNamed =
      ts.isInterfaceDeclaration(node) ||
      ts.isTypeAliasDeclaration(node) ||
      ts.isFunctionDeclaration(node) ||
      ts.isVariableDeclaration(node) ||
      ts.isPropertySignature(node) ||
      ts.isPropertyAssignment(node);
    const own = isNamed && node.name && ts.isIdentifier(node.name) ? node.name.text : undefined;
    const name = own ? `${path}${path === owner ? ' ' : '.'}${own}` : path;
    if (ts.isPropertySignature(node)) {
      const stated = /@default\s+(?:\* )?(.*)/.exec(text.slice(node.pos, node.getStart()))?.[1];
      if (stated) defaults[name] = LITERAL.exec(stated)?.[1]?.replace(/(?<=\d)[,_]/g, '') ?? null;
    } else if (ts.isVariableDeclaration(node) && own && path === owner) {
      const value = evaluate(node.initializer, constants);
      if (value !== undefined) constants.set(own, value);
      if (quoted.has(own)) atMost(name, value);
    } else if (ts.isCallExpression(node) && RANGE_VALIDATORS.includes(node.expression.getText())) {
      const [least, most] = node.arguments.map((each) => evaluate(each, constants));
      if (least !== undefined) minimums[name] = Math.min(least, minimums[name] ?? least);
      if (node.arguments.length > 0) {
        atMost(name, node.arguments.length === 1 ? Number.MAX_SAFE_INTEGER : most);
      }
    }
    node.forEachChild((child) => visit(child, name));
  }
  visit(source, owner);
}

const OPERATORS: Record<string, (a: number, b: number) => number> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '**': (a, b) => a ** b,
  '<<': (a, b) => a << b,
};

/** The value of arithmetic on literals and on earlier constants of the file. */
function evaluate(
  node: ts.Node | undefined,
  constants: ReadonlyMap<string, number>,
): number | undefined {
  if (node === undefined) return undefined;
  if (ts.isNumericLiteral(node)) return Number(node.text);
  if (ts.isIdentifier(node)) return constants.get(node.text);
  if (ts.isParenthesizedExpression(node)) return evaluate(node.expression, constants);
  if (!ts.isBinaryExpression(node)) return undefined;
  const [a, b] = [evaluate(node.left, constants), evaluate(node.right, constants)];
  if (a === undefined || b === undefined) return undefined;
  return OPERATORS[node.operatorToken.getText()]?.(a, b);
}

/** The changes that can break a program. A name that no longer exists is left to the API check. */
export function changesSince(old: Recording, current: Recording): Record<string, string> {
  const changes: Record<string, string> = {};
  function compare<T>(
    was: Record<string, T>,
    now: Record<string, T>,
    what: string,
    differs: (a: T, b: T) => boolean,
  ): void {
    for (const [name, value] of Object.entries(was)) {
      if (!Object.hasOwn(now, name) || !differs(value, now[name]!)) continue;
      changes[name] = `the ${what} was ${value}, and is ${now[name]}`;
    }
  }
  compare(old.defaults, current.defaults, 'default', (a, b) => a !== null && a !== b);
  compare(old.maximums, current.maximums, 'maximum', (a, b) => b < a);
  compare(old.minimums, current.minimums, 'minimum', (a, b) => b > a);
  return changes;
}
