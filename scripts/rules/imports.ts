/** Finds everything that a module imports, in any of the forms that the language has. */
import ts from 'typescript';
import type { Source } from './sources.ts';

export interface Import {
  readonly specifier: string;
  /** Imports only types, which do not exist when the program runs. */
  readonly typeOnly: boolean;
  /**
   * The names that are imported; undefined for a default import, a namespace or a call of
   * `import()`.
   */
  readonly names: readonly string[] | undefined;
  readonly position: number;
}

/** Several rules ask for the imports of the same file. */
const parsed = new Map<string, { readonly text: string; readonly imports: readonly Import[] }>();

export function importsOf({ file, text }: Source): readonly Import[] {
  if (parsed.get(file)?.text !== text)
    parsed.set(file, { text, imports: parseImports(file, text) });
  return parsed.get(file)!.imports;
}

function parseImports(file: string, text: string): Import[] {
  const source = ts.createSourceFile(file, partWithImports(text), {
    languageVersion: ts.ScriptTarget.Latest,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
  });
  const found: Import[] = [];
  const visit = (node: ts.Node): void => {
    const asked = askedBy(node);
    if (asked) {
      const { specifier, typeOnly } = asked;
      const position = specifier.getStart(source);
      found.push({ specifier: specifier.text, typeOnly, names: namesIn(node), position });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return found;
}

/** Parsing is expensive, and the imports of most files end within their first lines. */
function partWithImports(text: string): string {
  if (/\b(import|require)\s*\(/.test(text)) return text;
  const last = [...text.matchAll(/\b(from|import)\s*['"].*/g)].at(-1);
  return last === undefined ? '' : text.slice(0, last.index + last[0].length);
}

function askedBy(node: ts.Node): { specifier: ts.StringLiteral; typeOnly: boolean } | undefined {
  if (ts.isImportDeclaration(node) && ts.isStringLiteral(node.moduleSpecifier)) {
    return { specifier: node.moduleSpecifier, typeOnly: importsTypesOnly(node.importClause) };
  }
  if (
    ts.isExportDeclaration(node) &&
    node.moduleSpecifier &&
    ts.isStringLiteral(node.moduleSpecifier)
  ) {
    return { specifier: node.moduleSpecifier, typeOnly: exportsTypesOnly(node) };
  }
  if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument)) {
    const { literal } = node.argument;
    return ts.isStringLiteral(literal) ? { specifier: literal, typeOnly: true } : undefined;
  }
  const [argument] = ts.isCallExpression(node) ? node.arguments : [];
  if (ts.isCallExpression(node) && argument && ts.isStringLiteralLike(argument)) {
    const callee = node.expression;
    const dynamic = callee.kind === ts.SyntaxKind.ImportKeyword;
    const required = ts.isIdentifier(callee) && callee.text === 'require';
    if (dynamic || required) return { specifier: argument as ts.StringLiteral, typeOnly: false };
  }
  return undefined;
}

function importsTypesOnly(clause: ts.ImportClause | undefined): boolean {
  if (clause === undefined) return false;
  if (clause.phaseModifier === ts.SyntaxKind.TypeKeyword) return true;
  const named = clause.namedBindings;
  if (clause.name || !named || !ts.isNamedImports(named) || named.elements.length === 0)
    return false;
  return named.elements.every(({ isTypeOnly }) => isTypeOnly);
}

function exportsTypesOnly({ isTypeOnly, exportClause }: ts.ExportDeclaration): boolean {
  if (isTypeOnly) return true;
  if (!exportClause || !ts.isNamedExports(exportClause)) return false;
  return exportClause.elements.every((element) => element.isTypeOnly);
}

function namesIn(node: ts.Node): string[] | undefined {
  if (!ts.isImportDeclaration(node) || node.importClause?.name) return undefined;
  const named = node.importClause?.namedBindings;
  if (!named || !ts.isNamedImports(named)) return undefined;
  return named.elements
    .filter(({ isTypeOnly }) => !isTypeOnly)
    .map(({ name, propertyName }) => (propertyName ?? name).text);
}
