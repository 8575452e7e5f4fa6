/**
 * Finds the changes between two versions of an API that break a program written for the first.
 *
 * Assignability of whole declarations is not enough: it accepts a removed option or error code,
 * compares method parameters bivariantly, and rejects every class with a `#private` field. So both
 * type graphs are walked together, and the compiler judges the leaves. The walk tracks the
 * direction in which a value flows: an input may widen, an output may narrow, and a parameter
 * reverses the direction. Members and union variants may be added but never removed.
 *
 * A break inside an exported type is reported once, under that type's name.
 * Limits: type arguments are compared covariantly, and generic mapped types are not compared.
 */
import ts from 'typescript';

export interface Break {
  /** For example `@ds/raft RaftNode.propose(1).signal`; `()` is a return value. */
  readonly at: string;
  readonly why: string;
}

export interface EntryPair {
  readonly entry: string;
  readonly released: string;
  readonly current: string | undefined;
}

/** `in`: the user's program supplies the value. `out`: it receives the value. */
type Flow = 'in' | 'out';

const { TypeFlags, SymbolFlags, ObjectFlags, SignatureKind, ModifierFlags } = ts;
const STRUCTURED = TypeFlags.Object | TypeFlags.Intersection | TypeFlags.Instantiable;

/** Internals that the declarations expose. Users at most pass them on, so they are not compared. */
const OPAQUE: ReadonlySet<string> = new Set([
  '@ds/crdt Forgetting',
  '@ds/crdt/document Forgetting',
  '@ds/crdt/document Pruning.receive().copy.state',
  '@ds/crdt/document Type.bind',
  '@ds/sim SimNode.held',
  '@ds/sim SimNode.life',
]);

/** Builders, which work only if their package has made them. */
const SEALED: ReadonlySet<string> = new Set([
  '@ds/saga DecidedSaga',
  '@ds/streams Pipeline',
  '@ds/streams Stream',
  '@ds/streams Table',
  '@ds/streams/batch Dataset',
]);

export class Comparison {
  readonly #program: ts.Program;
  readonly #checker: ts.TypeChecker;
  /** The public names of the release's types. */
  readonly #names = new Map<ts.Symbol, string>();
  readonly #ids = new Map<ts.Type, number>();
  readonly #visited = new Set<string>();
  /** The keys of `#visited` in order, so that a failed candidate can be undone. */
  readonly #trail: string[] = [];
  readonly #flows = new Map<ts.Type, Set<Flow>>();
  readonly #breaks: Break[] = [];

  constructor(program: ts.Program) {
    this.#program = program;
    this.#checker = program.getTypeChecker();
  }

  /** An export that fails `isShown` may go, and is compared only where a shown one refers to it. */
  run(pairs: readonly EntryPair[], isShown: (entry: string, name: string) => boolean): Break[] {
    const checker = this.#checker;
    const kept: { at: string; was: ts.Symbol; is: ts.Symbol }[] = [];
    for (const { entry, released, current } of pairs) {
      const symbols = current === undefined ? [] : this.#exportsOf(current);
      const exports = new Map(symbols.map((symbol) => [symbol.name, symbol]));
      for (const was of this.#exportsOf(released)) {
        const at = `${entry} ${was.name}`;
        const is = exports.get(was.name);
        if (!this.#names.has(this.#resolve(was))) this.#names.set(this.#resolve(was), at);
        if (!isShown(entry, was.name)) continue;
        if (is === undefined) this.#report(at, 'removed');
        else kept.push({ at, was, is });
      }
    }
    for (const { at, was, is } of kept) {
      if (!this.#isValue(was)) continue;
      const [before, after] = [was, is].map((symbol) => checker.getTypeOfSymbol(symbol));
      if (this.#isValue(is)) this.#compare(before!, after!, 'out', at);
      else this.#report(at, 'no longer a value');
    }
    // Types come last, because the values show in which directions they flow.
    for (const { at, ...pair } of kept) {
      const [was, is] = [this.#resolve(pair.was), this.#resolve(pair.is)];
      if (!(was.flags & SymbolFlags.Type)) continue;
      if (!(is.flags & SymbolFlags.Type)) {
        this.#report(at, 'no longer a type');
        continue;
      }
      const before = checker.getDeclaredTypeOfSymbol(was);
      const flows = this.#flows.get(before);
      // Options that are only a part of a parameter's type have no flow of their own.
      const fallback: Flow = at.endsWith('Options') ? 'in' : 'out';
      for (const flow of [...(flows ?? [fallback])]) {
        this.#compare(before, checker.getDeclaredTypeOfSymbol(is), flow, at);
      }
    }
    const unique = new Map(this.#breaks.map((found) => [found.at, found]));
    return [...unique.values()].sort((a, b) => (a.at < b.at ? -1 : 1));
  }

  #compare(was: ts.Type, is: ts.Type, direction: Flow, path: string): void {
    if (was === is) return;
    if (is.isTypeParameter() && !(was.flags & TypeFlags.Instantiable)) {
      // A declaration that became generic: the old type must be its default, or a valid argument.
      const [fallback, constraint] = [is.getDefault(), is.getConstraint()];
      if (fallback) this.#compare(was, fallback, direction, path);
      else if (constraint) this.#compare(was, constraint, 'in', path);
      return;
    }
    // Only its package can make an instance of a nominal class. Any other type can be imitated.
    const isClass = was.symbol?.flags & SymbolFlags.Class && this.#isNominal(was);
    // An input may widen to a union, whose matching variant is then compared as sealed.
    const isSealed = !is.isUnion() && SEALED.has(this.#names.get(was.symbol) ?? '');
    const flow = (isClass && !is.isUnion()) || isSealed ? 'out' : direction;
    // An unexported class is public only where the package hands out its instances.
    const isHidden = isClass && !this.#names.has(was.symbol) && direction === 'in';
    if (isHidden && is.symbol?.flags & SymbolFlags.Class && !this.#isForeign(was)) return;
    if (was.flags & (STRUCTURED | TypeFlags.Union)) {
      this.#flows.set(was, (this.#flows.get(was) ?? new Set<Flow>()).add(flow));
      const key = `${this.#idOf(was)} ${this.#idOf(is)} ${flow}`;
      if (this.#visited.has(key)) return;
      this.#visited.add(key);
      this.#trail.push(key);
    }
    const isClassObject = was.symbol && was.getConstructSignatures().length > 0;
    const at = (!isClassObject && this.#names.get(was.aliasSymbol ?? was.symbol)) || path;
    if (OPAQUE.has(at)) return;
    if (this.#compareInstantiations(was, is, flow, at)) return;
    if (was.isUnion() || is.isUnion()) this.#compareUnions(was, is, flow, at);
    else if (was.flags & TypeFlags.Instantiable && was.flags === is.flags) {
      this.#compareGenerics(was, is, flow, at);
    } else if (!isObject(was) || !isObject(is)) this.#compareLeaves(was, is, flow, path);
    else if (this.#isForeign(was) || this.#isForeign(is)) this.#compareForeign(was, is, flow, path);
    else this.#compareObjects(was, is, flow, at);
  }

  /** Compares two instantiations by declaration and arguments, which keeps the walk finite. */
  #compareInstantiations(was: ts.Type, is: ts.Type, flow: Flow, at: string): boolean {
    const [before, after] = [this.#instantiationOf(was), this.#instantiationOf(is)];
    if (before === undefined || after === undefined) return false;
    const isOurs = !this.#isForeign(before.generic) && !this.#isForeign(after.generic);
    if (before.generic !== after.generic && !isOurs) return false;
    // An output may narrow to a subclass, whose type parameters may have tighter constraints.
    const base = flow === 'out' ? this.#baseNamedAs(before.generic, after.generic) : undefined;
    this.#compare(before.generic, base ?? after.generic, flow, at);
    for (const [index, argument] of before.arguments.entries()) {
      const other = after.arguments[index];
      if (other === undefined) this.#report(`${at}<${index}>`, 'removed');
      else this.#compare(argument, other, flow, `${at}<${index}>`);
    }
    return true;
  }

  /** The generic class that `is` extends, if it has the name of `was`. */
  #baseNamedAs(was: ts.Type, is: ts.Type): ts.Type | undefined {
    if (!is.isClass() || is.symbol.name === was.symbol?.name) return undefined;
    const base = this.#checker
      .getBaseTypes(is)
      .find(({ symbol }) => symbol?.name === was.symbol?.name);
    return base && isReference(base) ? base.target : undefined;
  }

  #instantiationOf(type: ts.Type): { generic: ts.Type; arguments: readonly ts.Type[] } | undefined {
    const { aliasSymbol, aliasTypeArguments } = type;
    if (aliasSymbol && aliasTypeArguments && !aliasSymbol.declarations?.some(this.#isForeignNode)) {
      const generic = this.#checker.getDeclaredTypeOfSymbol(aliasSymbol);
      // The compiler lists only the arguments that were written, so the defaults are added.
      const parameters = aliasSymbol.declarations?.find(ts.isTypeAliasDeclaration)?.typeParameters;
      const omitted = (parameters ?? []).slice(aliasTypeArguments.length);
      const defaults = omitted.map((node) => this.#checker.getTypeFromTypeNode(node.default!));
      if (generic !== type) return { generic, arguments: [...aliasTypeArguments, ...defaults] };
    }
    if (!isReference(type) || type.target === type) return undefined;
    const count = type.target.typeParameters?.length ?? 0;
    return {
      generic: type.target,
      arguments: this.#checker.getTypeArguments(type).slice(0, count),
    };
  }

  #compareUnions(was: ts.Type, is: ts.Type, flow: Flow, at: string): void {
    const checker = this.#checker;
    const [before, after] = [variantsOf(was), variantsOf(is)];
    const matched = new Set<ts.Type>();
    for (const variant of before) {
      if (!(variant.flags & (STRUCTURED | TypeFlags.UniqueESSymbol))) {
        const isCode = variant.isStringLiteral();
        if ((flow === 'in' || isCode) && !checker.isTypeAssignableTo(variant, is)) {
          this.#report(`${at} | ${checker.typeToString(variant)}`, 'removed');
        }
        continue;
      }
      const candidates = after
        .map((other) => ({ other, score: this.#similarity(variant, other) }))
        .filter(({ score }) => score >= 0)
        .sort((a, b) => b.score - a.score || +matched.has(a.other) - +matched.has(b.other))
        .map(({ other }) => other);
      const match = this.#firstCompatible(candidates, (other) =>
        this.#compare(variant, other, flow, at),
      );
      if (match !== undefined) matched.add(match);
      else if (flow === 'out' ? this.#tagsOf(variant).size > 0 : !this.#accepts(is, variant)) {
        this.#report(`${at} | ${this.#describe(variant)}`, 'removed');
      }
    }
    if (flow === 'in' || was.flags & TypeFlags.Void) return;
    const isTagged = (type: ts.Type): boolean =>
      type.isStringLiteral() || this.#tagsOf(type).size > 0;
    for (const variant of after) {
      if (matched.has(variant) || this.#accepts(was, variant)) continue;
      if (isTagged(variant) && before.some(isTagged)) continue;
      this.#report(at, `can now be ${checker.typeToString(variant)}`);
    }
  }

  /** The number of shared members, or -1 if the two cannot be the same variant of a union. */
  #similarity(was: ts.Type, is: ts.Type): number {
    if (was === is || (was.symbol && was.symbol === is.symbol)) return Number.MAX_SAFE_INTEGER;
    if (!isObject(was) || !isObject(is)) return was.flags === is.flags ? 0 : -1;
    const tags = this.#tagsOf(is);
    for (const [name, value] of this.#tagsOf(was))
      if ((tags.get(name) ?? value) !== value) return -1;
    const members = this.#membersOf(is);
    return [...this.#membersOf(was).keys()].filter((name) => members.has(name)).length;
  }

  /** The members with a literal type, such as `kind: 'put'`. */
  #tagsOf(type: ts.Type): Map<string, string> {
    const tags = new Map<string, string>();
    if (!isObject(type) || this.#isForeign(type)) return tags;
    for (const [name, member] of this.#membersOf(type)) {
      const value = this.#checker.getTypeOfSymbol(member);
      if (value.flags & TypeFlags.Literal) tags.set(name, this.#checker.typeToString(value));
    }
    return tags;
  }

  #describe(type: ts.Type): string {
    return [...this.#tagsOf(type).values()][0] ?? this.#checker.typeToString(type);
  }

  /** Keeps the result of the first candidate without breaks, or else that of the first. */
  #firstCompatible<T>(candidates: readonly T[], compare: (candidate: T) => void): T | undefined {
    const count = this.#breaks.length;
    for (const candidate of candidates.length > 1 ? candidates : []) {
      const visited = this.#trail.length;
      compare(candidate);
      if (this.#breaks.length === count) return candidate;
      this.#breaks.length = count;
      for (const key of this.#trail.splice(visited)) this.#visited.delete(key);
    }
    if (candidates[0] !== undefined) compare(candidates[0]);
    return candidates[0];
  }

  #compareGenerics(was: ts.Type, is: ts.Type, flow: Flow, at: string): void {
    const checker = this.#checker;
    if (was.isTypeParameter()) {
      const [before, after] = [was, is].map((type) => type.getConstraint());
      if (after !== undefined) this.#compare(before ?? checker.getUnknownType(), after, 'in', at);
      return;
    }
    const operandsOf = (type: ts.Type): readonly ts.Type[] => {
      if (type.isIndexType()) return [type.type];
      if (type.flags & TypeFlags.IndexedAccess) {
        const { objectType, indexType } = type as ts.IndexedAccessType;
        return [objectType, indexType];
      }
      if (!(type.flags & TypeFlags.Conditional)) return [];
      const { trueType, falseType } = (type as ts.ConditionalType).root.node;
      return [trueType, falseType].map((node) => checker.getTypeFromTypeNode(node));
    };
    const after = operandsOf(is);
    for (const [index, operand] of operandsOf(was).entries()) {
      this.#compare(operand, after[index]!, flow, at);
    }
  }

  #compareLeaves(was: ts.Type, is: ts.Type, flow: Flow, at: string): void {
    if (was.flags & is.flags & TypeFlags.UniqueESSymbol) return;
    // A `void` result is never read, but a caller that does not await a new promise breaks.
    if (flow === 'out' && was.flags & TypeFlags.Void && is.symbol?.name !== 'Promise') return;
    if (flow === 'in' ? this.#accepts(is, was) : this.#accepts(was, is)) return;
    const [before, after] = [was, is].map((type) => this.#checker.typeToString(type));
    this.#report(at, `was ${before}, is ${after}`);
  }

  /** Two library types, such as `T[]` and `Iterable<T>`, may hold types of different releases. */
  #compareForeign(was: ts.Type, is: ts.Type, flow: Flow, at: string): void {
    const [source, target] = flow === 'in' ? [was, is] : [is, was];
    const [before, after] = [was, is].map((type) => this.#instantiationOf(type)?.arguments[0]);
    const members = this.#membersOf(source);
    const hasAllMembers = [...this.#membersOf(target).keys()].every((name) => members.has(name));
    const isTuple = this.#checker.isTupleType(target);
    if (!hasAllMembers) this.#compareLeaves(was, is, flow, at);
    else if (before && after && !isTuple && this.#isForeign(was) && this.#isForeign(is)) {
      this.#compare(before, after, flow, `${at}<0>`);
    } else if (!this.#accepts(target, source)) this.#compareObjects(was, is, flow, at);
  }

  #compareObjects(was: ts.Type, is: ts.Type, flow: Flow, at: string): void {
    const checker = this.#checker;
    const [before, after] = [this.#membersOf(was), this.#membersOf(is)];
    for (const [name, member] of before) {
      const other = after.get(name);
      const path = `${at}.${name}`;
      if (other === undefined) this.#report(path, 'removed');
      else if (isOptional(member) !== isOptional(other) && isOptional(member) === (flow === 'in')) {
        this.#report(path, flow === 'in' ? 'now required' : 'now optional');
      } else if (!isInherited(member, other) || !member.declarations?.every(this.#isForeignNode)) {
        this.#compare(checker.getTypeOfSymbol(member), checker.getTypeOfSymbol(other), flow, path);
      }
    }
    for (const [name, member] of flow === 'in' ? after : []) {
      if (!before.has(name) && !isOptional(member)) this.#report(`${at}.${name}`, 'now required');
    }
    for (const { keyType, type } of checker.getIndexInfosOfType(was)) {
      const other = checker.getIndexInfosOfType(is).find((info) => info.keyType === keyType);
      if (other === undefined) this.#report(`${at}[]`, 'removed');
      else this.#compare(type, other.type, flow, `${at}[]`);
    }
    for (const kind of [SignatureKind.Call, SignatureKind.Construct]) {
      const [released, current] = [was, is].map((type) =>
        checker.getSignaturesOfType(type, kind).filter(({ declaration }) => isPublic(declaration)),
      );
      for (const [index, signature] of released!.entries()) {
        // The overload in the same position is the most likely match.
        const candidates = [...current!.slice(index), ...current!.slice(0, index)];
        const compare = (other: ts.Signature): void =>
          this.#compareCalls(signature, other, flow, at);
        if (!this.#firstCompatible(candidates, compare)) this.#report(at, 'no longer callable');
      }
    }
  }

  #compareCalls(was: ts.Signature, is: ts.Signature, flow: Flow, at: string): void {
    const checker = this.#checker;
    const required = ({ parameters }: ts.Signature): number =>
      parameters.filter(
        ({ valueDeclaration: node }) =>
          node &&
          ts.isParameter(node) &&
          !node.dotDotDotToken &&
          !checker.isOptionalParameter(node),
      ).length;
    if (flow === 'out' && required(is) > required(was)) {
      this.#report(`${at}(${required(was)})`, 'now required');
    }
    const last = is.parameters.at(-1)?.valueDeclaration;
    const hasRest = last !== undefined && ts.isParameter(last) && last.dotDotDotToken !== undefined;
    // Declarations add `undefined` to the type of a parameter with a default; sources do not.
    const typeAt = (signature: ts.Signature, index: number): ts.Type => {
      const type = signature.getTypeParameterAtPosition(index);
      const node = signature.parameters[index]?.valueDeclaration;
      const hasDefault = node && ts.isParameter(node) && node.initializer;
      return hasDefault ? checker.getNullableType(type, TypeFlags.Undefined) : type;
    };
    for (const index of was.parameters.keys()) {
      const path = `${at}(${index})`;
      if (index >= is.parameters.length && !hasRest) this.#report(path, 'removed');
      else this.#compare(typeAt(was, index), typeAt(is, index), flow === 'in' ? 'out' : 'in', path);
    }
    const [before, after] = [was.getReturnType(), is.getReturnType()];
    const isIgnored = flow === 'in' && after.flags & TypeFlags.Void;
    if (!isIgnored) this.#compare(before, after, flow, `${at}()`);
  }

  #accepts(target: ts.Type, source: ts.Type): boolean {
    return this.#checker.isTypeAssignableTo(source, target);
  }

  #membersOf(type: ts.Type): Map<string, ts.Symbol> {
    const members = this.#checker
      .getPropertiesOfType(type)
      .filter(({ name, flags }) => !name.startsWith('#') && !(flags & SymbolFlags.Prototype))
      .filter(({ valueDeclaration }) => isPublic(valueDeclaration));
    return new Map(members.map((one) => [one.name.replace(/^__@(\w+)@\d+$/, '[$1]'), one]));
  }

  #isNominal(type: ts.Type): boolean {
    return this.#checker.getPropertiesOfType(type).length > this.#membersOf(type).size;
  }

  /** Whether the type is a class, interface or tuple of the language or of another library. */
  #isForeign(type: ts.Type): boolean {
    if (this.#checker.isTupleType(type)) return true;
    if (!(type.symbol?.flags & (SymbolFlags.Class | SymbolFlags.Interface))) return false;
    return type.symbol.declarations?.some(this.#isForeignNode) ?? false;
  }

  readonly #isForeignNode = (node: ts.Node): boolean =>
    node.getSourceFile().fileName.includes('/node_modules/');

  #exportsOf(file: string): ts.Symbol[] {
    const source = this.#program.getSourceFile(file);
    const symbol = source && this.#checker.getSymbolAtLocation(source);
    if (symbol === undefined) throw new Error(`${file} is missing or is not a module`);
    return this.#checker.getExportsOfModule(symbol);
  }

  #resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }

  /** Whether the export exists at run time: a class behind `export type` does not. */
  #isValue(symbol: ts.Symbol): boolean {
    if (!(symbol.flags & SymbolFlags.Alias)) return (symbol.flags & SymbolFlags.Value) !== 0;
    if (symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration)) return false;
    const next = this.#checker.getImmediateAliasedSymbol(symbol);
    return next !== undefined && this.#isValue(next);
  }

  #idOf(type: ts.Type): number {
    if (!this.#ids.has(type)) this.#ids.set(type, this.#ids.size);
    return this.#ids.get(type)!;
  }

  #report(at: string, why: string): void {
    this.#breaks.push({ at, why });
  }
}

function variantsOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

function isObject(type: ts.Type): boolean {
  return (type.flags & (TypeFlags.Object | TypeFlags.Intersection)) !== 0;
}

function isReference(type: ts.Type): type is ts.TypeReference {
  return isObject(type) && ((type as ts.ObjectType).objectFlags & ObjectFlags.Reference) !== 0;
}

function isOptional({ flags }: ts.Symbol): boolean {
  return (flags & SymbolFlags.Optional) !== 0;
}

/** Whether both members come from the same declaration, as `Error.message` does. */
function isInherited(was: ts.Symbol, is: ts.Symbol): boolean {
  return was.valueDeclaration !== undefined && was.valueDeclaration === is.valueDeclaration;
}

function isPublic(node: ts.Declaration | undefined): boolean {
  return (
    node === undefined ||
    !(ts.getCombinedModifierFlags(node) & ModifierFlags.NonPublicAccessibilityModifier)
  );
}
