// Finds the TypeScript examples of a README, and turns one into ESM or CommonJS.
import ts from 'typescript';

/**
 * @typedef {object} Example
 * @property {string} code
 * @property {number} line the 1-based line of its opening fence
 */

/**
 * The examples that a reader could paste and run: every `ts` block with an import, unless its fence
 * says `ts no-run`.
 * @param {string} markdown
 * @returns {Example[]}
 */
export function runnableExamples(markdown) {
  return codeBlocks(markdown)
    .filter(({ info, code }) => info === 'ts' && /^import\b/m.test(code))
    .map(({ code, line }) => ({ code, line }));
}

/** All fenced blocks, with their info strings. */
export function codeBlocks(markdown) {
  const blocks = [];
  for (const match of markdown.matchAll(/^```([^\n`]*)\n(.*?)^```\s*$/gms)) {
    const line = markdown.slice(0, match.index).split('\n').length;
    blocks.push({ info: match[1].trim(), code: match[2], line });
  }
  return blocks;
}

/** The packages that a README installs: by `npm run pack`, and from the registry. */
export function installedNames(markdown) {
  const packed = argumentsOf(markdown, /^\$?\s*npm run pack -- (.+)$/m);
  return [...packed.map((name) => `@ds/${name}`), ...registryNames(markdown)];
}

/** The packages in a README's `npm install` line, without their versions. */
export function registryNames(markdown) {
  const specifiers = argumentsOf(markdown, /^\$?\s*(?:npm|pnpm) (?:install|i|add) (.+)$/m);
  return specifiers.map((specifier) => specifier.replace(/(?<=.)@.*/, ''));
}

/** The arguments of the first matching command, without flags and a trailing comment. */
function argumentsOf(markdown, command) {
  const line = markdown.match(command)?.[1].replace(/\s#.*/, '') ?? '';
  return line.split(/\s+/).filter((word) => word && !word.startsWith('-'));
}

const COMMON = {
  target: ts.ScriptTarget.ES2022,
  esModuleInterop: true,
};

/** @param {string} code */
export function asEsm(code) {
  const compilerOptions = { ...COMMON, module: ts.ModuleKind.ESNext };
  return ts.transpileModule(code, { compilerOptions }).outputText;
}

/** @param {string} code */
export function asCommonJs(code) {
  const compilerOptions = { ...COMMON, module: ts.ModuleKind.CommonJS };
  return ts.transpileModule(withoutTopLevelAwait(code), { compilerOptions }).outputText;
}

/**
 * The example as the `test` handler of a Cloudflare Worker, whose top level can set no timer.
 * @param {string} code
 */
export function asWorker(code) {
  const { imports, rest } = splitImports(code);
  return asEsm(`${imports}\n\nexport default { async test() {\n${rest}\n} };\n`);
}

/**
 * The same program for a host without a disk, such as workerd or the main thread of a page: an
 * engine that is opened with only a path gets a file system in memory.
 * @param {string} code
 */
export function withoutDisk(code) {
  const opener = /\b(open(?:Lsm|Btree|Hash)\('[^']*')\)/g;
  const changed = code.replace(opener, '$1, { fileSystem: new MemoryFileSystem() })');
  return changed === code
    ? code
    : `import { MemoryFileSystem } from '@ds/storage/memory';\n${changed}`;
}

/**
 * The same program where a module's top level cannot await: its imports stay, the rest moves into
 * an async function. Still TypeScript.
 * @param {string} code
 */
export function withoutTopLevelAwait(code) {
  const { imports, rest } = splitImports(code);
  return `${imports}\n\n(async () => {\n${rest}\n})();\n`;
}

/** @param {string} code */
function splitImports(code) {
  const source = ts.createSourceFile('example.ts', code, ts.ScriptTarget.ES2022);
  const imports = source.statements.filter(ts.isImportDeclaration);
  const rest = source.statements.filter((statement) => !ts.isImportDeclaration(statement));
  const text = (/** @type {readonly ts.Statement[]} */ statements) =>
    statements
      .map((statement) => statement.getFullText(source))
      .join('')
      .trim();
  return { imports: text(imports), rest: text(rest) };
}
