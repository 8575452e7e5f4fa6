// Type-checks files under given options. The compiler runs in this process, so the standard
// library's declarations, which are most of the work, are parsed only once.
import ts from 'typescript';

const LIBRARY = /\/node_modules\/(typescript|@types\/node|undici-types)\//;

/** @type {Map<string, ts.SourceFile | undefined>} */
const libraries = new Map();

/**
 * @param {string[]} files
 * @param {ts.CompilerOptions} options
 * @returns {string} the diagnostics; empty on success
 */
export function typeCheck(files, options) {
  const all = { ...options, noEmit: true };
  const host = ts.createCompilerHost(all);
  const read = host.getSourceFile.bind(host);
  host.getSourceFile = (file, language, onError, fresh) => {
    if (!LIBRARY.test(file)) {
      return read(file, language, onError, fresh);
    }
    const key = `${file} ${JSON.stringify(language)}`;
    if (!libraries.has(key)) libraries.set(key, read(file, language, onError, fresh));
    return libraries.get(key);
  };
  const program = ts.createProgram(files, all, host);
  // The libraries are the same in every call, and are not under test.
  const checked = program.getSourceFiles().filter(({ fileName }) => !LIBRARY.test(fileName));
  const diagnostics = [
    ...program.getOptionsDiagnostics(),
    ...program.getGlobalDiagnostics(),
    ...checked.flatMap((file) => [
      ...program.getSyntacticDiagnostics(file),
      ...program.getSemanticDiagnostics(file),
    ]),
  ];
  return ts.formatDiagnostics(diagnostics, {
    getCanonicalFileName: (name) => name,
    getCurrentDirectory: () => host.getCurrentDirectory(),
    getNewLine: () => '\n',
  });
}

/** The compiler settings of a strict user project. */
export const STRICT_USER = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  target: ts.ScriptTarget.ES2022,
  lib: ['lib.es2023.d.ts', 'lib.dom.d.ts', 'lib.esnext.disposable.d.ts'],
};

/** The compiler settings of a typical older project. */
export const OLDER_USER = {
  exactOptionalPropertyTypes: false,
  noUncheckedIndexedAccess: false,
  lib: ['lib.es2022.d.ts', 'lib.dom.d.ts'],
  module: ts.ModuleKind.CommonJS,
  moduleResolution: ts.ModuleResolutionKind.Node10,
  ignoreDeprecations: '6.0',
};
