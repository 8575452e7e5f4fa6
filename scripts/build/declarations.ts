/**
 * Builds the packages' declarations. With `isolatedDeclarations`, each file is emitted
 * independently, which takes one second instead of the compiler's twenty.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { rolldown } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';

/**
 * Writes `dist/NAME.d.ts` for ESM and `dist/NAME.d.cts` for CommonJS, for each `src/NAME.ts`.
 * @param installed the packages that come with this one. The types of our others are inlined
 */
export async function writeDeclarations(
  sources: readonly string[],
  installed: readonly string[],
): Promise<void> {
  const isInlined = (id: string): boolean =>
    id.startsWith('@ds/internal/') || (/^@ds\/[^/]+$/.test(id) && !installed.includes(id));
  const bundle = await rolldown({
    input: [...sources],
    external: (id) => !id.startsWith('.') && !isAbsolute(id) && !isInlined(id),
    resolve: { conditionNames: ['@ds/source'] },
    plugins: dts({ generator: 'oxc', dtsOnly: true, tsconfig: false }),
  });
  const { output } = await bundle.generate({ format: 'es' });
  await bundle.close();
  mkdirSync('dist', { recursive: true });
  for (const chunk of output) {
    if (chunk.type !== 'chunk') throw new Error(`${chunk.fileName} is not a declaration file`);
    const { fileName } = chunk;
    // Neither an older `lib` setting nor a project without Node's types has these names.
    const usesDisposal = /\b(Async)?Disposable\b|\bSymbol\.(asyncD|d)ispose\b/.test(chunk.code);
    const code = (usesDisposal ? '/// <reference lib="esnext.disposable" />\n' : '') + chunk.code;
    writeFileSync(join('dist', fileName), code);
    // The CommonJS declarations are identical, except that they import the `.cjs` chunks.
    const required = code.replace(/((?:from|import) "\.\/[^"]+)\.js"/g, '$1.cjs"');
    writeFileSync(join('dist', fileName.replace(/\.ts$/, '.cts')), required);
  }
}
