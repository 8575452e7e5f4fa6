/**
 * Finds the exports of an entry point, with their declarations and doc comments. It only parses, and
 * follows re-exports, so it needs no type checker.
 */
import { posix } from 'node:path';
import type TypeScript from 'typescript';
import { ts } from './typescript.ts';

export interface Exported {
  readonly name: string;
  /** The file that declares it. */
  readonly file: string;
  /** The doc comments of its declarations and re-exports, joined. Empty if it has none. */
  readonly comment: string;
  /** Whether only its type can be imported, although it may be a class. */
  readonly isTypeOnly?: boolean;
  /** Several for overloads, and for a type and a value of one name. */
  readonly declarations: readonly TypeScript.Statement[];
}

export function isPrivate({ comment }: Pick<Exported, 'comment'>): boolean {
  return /(^|[\s*])@(private|internal)\b/.test(comment);
}

/** Reads the modules of a repository, each at most once. */
export class ExportReader {
  readonly #read: (file: string) => string;
  readonly #entryPoints: ReadonlyMap<string, string>;
  readonly #modules = new Map<string, TypeScript.SourceFile>();

  /** `entryPoints` has the source file of each specifier, such as `@ds/kv/postgres`. */
  constructor(read: (file: string) => string, entryPoints: ReadonlyMap<string, string>) {
    this.#read = read;
    this.#entryPoints = entryPoints;
  }

  /** The exports of `file`, or just the one named `only`. Other projects' exports are left out. */
  exportsOf(file: string, only?: string): Exported[] {
    const isWanted = (name: string): boolean => only === undefined || name === only;
    const found = new Map<string, Exported[]>();
    for (const statement of this.#parse(file).statements) {
      if (!ts.isExportDeclaration(statement)) {
        const modifiers = ts.canHaveModifiers(statement) ? statement.modifiers : undefined;
        if (!modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)) continue;
        for (const name of namesOf(statement).filter(isWanted)) {
          found.set(name, this.#local(file, name));
        }
        continue;
      }
      const { exportClause, moduleSpecifier } = statement;
      if (exportClause === undefined) {
        for (const each of this.#imported(file, moduleSpecifier!, only)) {
          if (!found.has(each.name)) found.set(each.name, [each]);
        }
      } else if (ts.isNamespaceExport(exportClause)) {
        const name = exportClause.name.text;
        const comment = commentOf(statement);
        if (isWanted(name)) found.set(name, [{ name, file, comment, declarations: [statement] }]);
      } else {
        for (const element of exportClause.elements) {
          const name = element.name.text;
          if (!isWanted(name)) continue;
          const original = element.propertyName?.text ?? name;
          const targets = moduleSpecifier
            ? this.#imported(file, moduleSpecifier, original)
            : this.#local(file, original);
          const above = commentOf(statement);
          // Unless it has a tag, the comment that opens a file of re-exports describes the file.
          const isOfFile = statement.pos === 0 && !/@private\b/.test(above);
          const own = (isOfFile ? '' : above) + commentOf(element);
          const typeOnly = (statement.isTypeOnly || element.isTypeOnly) && { isTypeOnly: true };
          found.set(
            name,
            targets.map((target) => ({
              ...target,
              ...typeOnly,
              name,
              comment: own + target.comment,
            })),
          );
        }
      }
    }
    return [...found.values()].flat();
  }

  /** What `name` means inside `file`: its declarations, or what it imports. */
  #local(file: string, name: string): Exported[] {
    const { statements } = this.#parse(file);
    const declarations = statements.filter((statement) => namesOf(statement).includes(name));
    if (declarations.length > 0) {
      return [{ name, file, comment: declarations.map(commentOf).join(''), declarations }];
    }
    return statements
      .filter(ts.isImportDeclaration)
      .flatMap(({ importClause, moduleSpecifier }) => {
        const bindings = importClause?.namedBindings;
        const elements = bindings && ts.isNamedImports(bindings) ? bindings.elements : [];
        return elements
          .filter((element) => element.name.text === name)
          .flatMap((element) =>
            this.#imported(file, moduleSpecifier, element.propertyName?.text ?? name),
          );
      });
  }

  #imported(file: string, from: TypeScript.Expression, name: string | undefined): Exported[] {
    const specifier = (from as TypeScript.StringLiteral).text;
    const target = specifier.startsWith('.')
      ? posix.join(posix.dirname(file), specifier)
      : this.#entryPoints.get(specifier);
    return target === undefined ? [] : this.exportsOf(target, name);
  }

  #parse(file: string): TypeScript.SourceFile {
    const module =
      this.#modules.get(file) ??
      ts.createSourceFile(
        file,
        this.#read(file),
        {
          languageVersion: ts.ScriptTarget.Latest,
          jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
        },
        true,
      );
    this.#modules.set(file, module);
    return module;
  }
}

function namesOf(statement: TypeScript.Statement): string[] {
  const declarations = ts.isVariableStatement(statement)
    ? statement.declarationList.declarations
    : [statement as TypeScript.DeclarationStatement];
  return declarations.flatMap(({ name }) => (name && ts.isIdentifier(name) ? name.text : []));
}

/** The doc comment directly above a node. One that a blank line follows describes the file. */
export function commentOf(node: TypeScript.Node): string {
  const { text } = node.getSourceFile();
  const ranges = ts.getLeadingCommentRanges(text, node.pos) ?? [];
  const last = ranges.findLast(({ pos }) => text.startsWith('/**', pos));
  if (!last || /\n\s*\n/.test(text.slice(last.end, node.getStart()))) return '';
  return text.slice(last.pos, last.end);
}
