/**
 * Lets a bundler drop the unused top-level variables of a package.
 *
 * `"sideEffects": false` lets it drop whole files, but the build joins many modules into one file.
 * There, an initializer such as `Object.keys(POLICIES)` counts as a side effect, and keeps all that
 * it refers to. This plugin marks each initializer as pure, as the manifest promises for the module.
 */
import { parseAst } from 'rolldown/parseAst';
import type { Options } from 'tsup';

/** These are pure already, and wrapping a class or function would change its `name`. */
const UNWRAPPED = new Set([
  'Literal',
  'Identifier',
  'ClassExpression',
  'FunctionExpression',
  'ArrowFunctionExpression',
]);

/** Adds no line, so that source maps keep pointing to the right lines. */
export function withPureInitializers(code: string): string {
  const initializers = parseAst(code)
    .body.flatMap((node) => (node.type === 'VariableDeclaration' ? node.declarations : []))
    .flatMap(({ id, init }) => (id.type === 'Identifier' && init ? [init] : []))
    .filter(({ type }) => !UNWRAPPED.has(type));
  let result = '';
  let copied = 0;
  for (const { start, end } of initializers) {
    const initializer = code.slice(start, end);
    if (/\bawait\b/.test(initializer)) continue;
    result += `${code.slice(copied, start)}/* @__PURE__ */ (() => (${initializer}))()`;
    copied = end;
  }
  return result + code.slice(copied);
}

export const pureInitializers: NonNullable<Options['plugins']>[number] = {
  name: 'pure-initializers',
  renderChunk: (code, { path }) =>
    path.endsWith('.js') ? { code: withPureInitializers(code) } : undefined,
};
