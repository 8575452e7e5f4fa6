/**
 * Prints declarations without their implementation. `isolatedDeclarations` requires every public type
 * to be written out, so the source text has them all.
 */
import type TypeScript from 'typescript';
import { commentOf, type Exported, isPrivate } from './exports.ts';
import { ts } from './typescript.ts';

const MAX_COLUMNS = 100;

export const KINDS = ['Functions', 'Classes', 'Constants', 'Types'] as const;
export type Kind = (typeof KINDS)[number];

type Callable = TypeScript.SignatureDeclaration & { readonly body?: TypeScript.Node | undefined };

export function kindOf({ declarations, isTypeOnly }: Exported): Kind {
  if (isTypeOnly) return 'Types';
  if (declarations.some(ts.isFunctionDeclaration)) return 'Functions';
  if (declarations.some(ts.isClassDeclaration)) return 'Classes';
  return declarations.some(ts.isVariableStatement) ? 'Constants' : 'Types';
}

/** What follows the name, on one line: a function's first overload, a constructor, or an interface's bases. */
export function shortSignature({ declarations, isTypeOnly }: Exported): string | undefined {
  const call =
    declarations.find(ts.isFunctionDeclaration) ??
    publicMembers(declarations).find(ts.isConstructorDeclaration);
  if (call && !isTypeOnly) return oneLine(signature('', call, ''));
  const bases = declarations.find(ts.isInterfaceDeclaration)?.heritageClauses?.[0];
  return bases && oneLine(bases.getText());
}

/** The methods that a class or interface declares itself. */
export function methodNames({ declarations }: Exported): string[] {
  const methods = publicMembers(declarations).filter(
    (each) => ts.isMethodDeclaration(each) || ts.isMethodSignature(each),
  );
  return [...new Set(methods.flatMap(({ name }) => (ts.isIdentifier(name) ? name.text : [])))];
}

/** The export as TypeScript. Members keep their doc comments. */
export function declarationText({ name, declarations }: Exported): string {
  const texts = withoutImplementations(declarations).map((node) => {
    if (ts.isFunctionDeclaration(node)) return `${signature(`function ${name}`, node, '')};`;
    if (ts.isVariableStatement(node)) {
      return `const ${name}${typeOrValue(node.declarationList.declarations[0]!)};`;
    }
    const isBlock = ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node);
    const text = isBlock ? blockText(node) : node.getText();
    // An export may have another name than its declaration.
    return text.replace(/^(?:export )?((?:abstract )?\w+) \w+/, `$1 ${name}`);
  });
  return texts.join('\n');
}

function blockText(node: TypeScript.ClassDeclaration | TypeScript.InterfaceDeclaration): string {
  const head = node.getSourceFile().text.slice(node.getStart(), node.members.pos);
  const lines = publicMembers([node]).flatMap((member) => [commentOf(member), memberText(member)]);
  const body = lines.filter(Boolean).map((line) => `\n  ${line}`);
  return `${head}${body.join('')}${body.length > 0 ? '\n' : ''}}`;
}

function memberText(member: TypeScript.ClassElement | TypeScript.TypeElement): string {
  if (!ts.isClassElement(member)) return member.getText();
  const modifiers = (ts.canHaveModifiers(member) ? (ts.getModifiers(member) ?? []) : [])
    .map((each) => each.getText())
    .filter((word) => !['async', 'override', 'declare'].includes(word));
  const accessor = ts.isGetAccessor(member) ? ['get'] : ts.isSetAccessor(member) ? ['set'] : [];
  const mark = (member as TypeScript.PropertyDeclaration).questionToken ? '?' : '';
  const name = (member.name?.getText() ?? 'constructor') + mark;
  const head = [...modifiers, ...accessor, name].join(' ');
  if (ts.isPropertyDeclaration(member)) return `${head}${typeOrValue(member)};`;
  return `${signature(head, member as Callable, '  ')};`;
}

function publicMembers(
  nodes: readonly TypeScript.Statement[],
): (TypeScript.ClassElement | TypeScript.TypeElement)[] {
  return nodes.flatMap((node) => {
    if (!ts.isClassDeclaration(node) && !ts.isInterfaceDeclaration(node)) return [];
    return withoutImplementations<TypeScript.ClassElement | TypeScript.TypeElement>(
      node.members,
    ).filter(
      (member) =>
        !ts.isClassStaticBlockDeclaration(member) &&
        !ts.isSemicolonClassElement(member) &&
        !/^#|^\[Symbol\.hasInstance/.test(member.name?.getText() ?? '') &&
        !(ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Private) &&
        !isPrivate({ comment: commentOf(member) }),
    );
  });
}

/** The signature that implements overloads is not one that a caller can use. */
function withoutImplementations<Node extends TypeScript.Node>(nodes: readonly Node[]): Node[] {
  const nameOf = (node: TypeScript.Node): string | undefined => (node as Callable).name?.getText();
  return nodes.filter((node, index) => {
    const previous = nodes[index - 1];
    const followsOverload =
      previous?.kind === node.kind && nameOf(previous) === nameOf(node) && !hasBody(previous);
    return !(followsOverload && hasBody(node));
  });
}

function hasBody(node: TypeScript.Node): boolean {
  return (node as Callable).body !== undefined;
}

function signature(head: string, call: Callable, indent: string): string {
  const generics = call.typeParameters?.map((each) => each.getText()).join(', ');
  const start = `${head}${generics ? `<${generics}>` : ''}(`;
  const end = call.type ? `): ${call.type.getText()}` : ')';
  const parameters = call.parameters.map(parameterText);
  const line = start + parameters.join(', ') + end;
  if (indent.length + line.length < MAX_COLUMNS || parameters.length === 0) return line;
  return [start, ...parameters.map((each) => `  ${each},`), end].join(`\n${indent}`);
}

function parameterText(parameter: TypeScript.ParameterDeclaration): string {
  const { dotDotDotToken, name, questionToken, initializer, type } = parameter;
  const shown = (dotDotDotToken ? '...' : '') + (ts.isIdentifier(name) ? name.text : 'options');
  if (type === undefined) return shown + typeOrValue(parameter);
  return `${shown}${questionToken || initializer ? '?' : ''}: ${type.getText()}`;
}

/** Only a literal may lack a type. */
function typeOrValue(node: {
  readonly type?: TypeScript.Node;
  readonly initializer?: TypeScript.Node;
}): string {
  return node.type ? `: ${node.type.getText()}` : ` = ${node.initializer!.getText()}`;
}

function oneLine(code: string): string {
  return code
    .replace(/\/\*.*?\*\//gs, '')
    .replace(/\s+/g, ' ')
    .replace(/(?<=[(<]) |,? (?=[)>])|;(?= \})/g, '');
}
