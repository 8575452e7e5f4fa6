import { n as Key, t as Plain } from "./plain-D5TFl3g8.js";
import { c as GivenOf, d as ValueOf, l as Schema, s as DraftOf, u as Type } from "./document-DEdyfUKL.js";
interface TextDraft {
    readonly length: number;
    toString(): string;
    insert(position: number, text: string): void;
    delete(position: number, count?: number): void;
    set(text: string): void;
}
declare function text(): Type<string, TextDraft, string>;
type MarkExpansion = "expand" | "none";
type Growth = "grows" | "stays";
type MarkName<Name extends string> = Name extends `${infer Family}:*` ? `${Family}:${string}` : Name;
type WithFamily<Name> = [
    Extract<Name, `${string}:*`>
] extends [
    never
] ? never : unknown;
interface Span<Name extends string = string> {
    readonly text: string;
    readonly marks: {
        readonly [Each in Name]?: Plain;
    };
}
interface RichTextDraft<Name extends string> extends TextDraft {
    mark(position: number, count: number, name: Name, value?: Plain): void;
}
declare function richText<Name extends string>(marks: {
    readonly [Each in Name]: MarkExpansion | Growth;
} & WithFamily<Name>): Type<readonly Span<MarkName<Name>>[], RichTextDraft<MarkName<Name>>, string | readonly Span<MarkName<Name>>[]>;
declare function richText<Name extends string>(marks: {
    readonly [Each in Name]: MarkExpansion | Growth;
}): Type<readonly Span<Name>[], RichTextDraft<Name>, string | readonly Span<Name>[]>;
type Which<Value> = number | (Value extends object ? Value : never);
interface ListDraft<Value, Draft, Given> extends Iterable<Draft> {
    readonly length: number;
    at(which: Which<Value>): Draft;
    indexOf(which: Which<Value>): number;
    push(...items: readonly Given[]): void;
    insert(index: number, ...items: readonly Given[]): void;
    set(which: Which<Value>, item: Given): void;
    delete(which: Which<Value>, count?: number): void;
    move(which: Which<Value>, index: number): void;
}
declare function list<S extends Schema>(items: S): Type<readonly ValueOf<S>[], ListDraft<ValueOf<S>, DraftOf<S>, GivenOf<S>>, readonly GivenOf<S>[]>;
interface MapDraft<Draft, Given> {
    readonly size: number;
    keys(): readonly string[];
    has(key: string): boolean;
    get(key: string): Draft | undefined;
    getOrInsert(key: string, given?: Given): Draft;
    set(key: string, given: Given): void;
    delete(key: string): void;
}
declare function map<S extends Schema>(entries: S): Type<{
    readonly [key: string]: ValueOf<S>;
}, MapDraft<DraftOf<S>, GivenOf<S>>, {
    readonly [key: string]: GivenOf<S>;
}>;
interface SetDraft<T extends Key> {
    readonly size: number;
    has(element: T): boolean;
    add(...elements: readonly T[]): void;
    delete(element: T): void;
}
declare function set<T extends Key = string>(): Type<readonly T[], SetDraft<T>, readonly T[]>;
export { ListDraft as a, Growth as c, Span as d, richText as f, set as i, MarkExpansion as l, text as m, SetDraft as n, Which as o, TextDraft as p, map as r, list as s, MapDraft as t, RichTextDraft as u };
