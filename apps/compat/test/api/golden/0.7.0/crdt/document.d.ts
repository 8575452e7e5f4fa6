import { a as DocumentSchema, c as GivenOf, d as ValueOf, f as Pruning, h as Path, i as DocumentOptions, l as Schema, m as DocumentChange, n as ChangeOptions, o as Store, p as pruning, r as DocumentListener, s as DraftOf, t as Document, u as Type } from "./document-DEdyfUKL.js";
import { a as ListDraft, c as Growth, d as Span, f as richText, i as set, l as MarkExpansion, m as text, n as SetDraft, o as Which, p as TextDraft, r as map, s as list, t as MapDraft, u as RichTextDraft } from "./map-CspvHZOr.js";
import { n as CrdtErrorCode, t as CrdtError } from "./errors-Bx1spAI9.js";
import { c as Reports, l as VersionVector } from "./plain-D5TFl3g8.js";
interface PlaceInText {
    readonly path: Path;
    readonly position: number;
}
declare function anchorAt<S extends DocumentSchema>(document: Document<S>, path: Path, position: number, side?: "left" | "right"): string;
declare function positionOf<S extends DocumentSchema>(document: Document<S>, anchor: string): PlaceInText | undefined;
declare function lww<T>(initial: T): Type<T, T, T>;
declare function max(initial?: number): Type<number, number, number>;
interface CounterDraft {
    readonly value: number;
    add(amount: number): void;
    set(value: number): void;
}
declare function counter(initial?: number): Type<number, CounterDraft, number>;
interface MultiValueDraft<T> {
    readonly values: readonly T[];
    set(value: T): void;
}
declare function multiValue<T>(initial: T): Type<readonly T[], MultiValueDraft<T>, T>;
declare const forgetting: typeof pruning;
type Forgetting = Pruning;
declare const last: typeof lww;
declare const highest: typeof max;
declare const sum: typeof counter;
declare const both: typeof multiValue;
type SumDraft = CounterDraft;
type BothDraft<T> = MultiValueDraft<T>;
declare function mergeUpdates(updates: readonly Uint8Array[]): Uint8Array;
interface Fields {
    readonly [name: string]: Schema;
}
type TreeNode<S> = ValueOf<S> & {
    readonly children: readonly TreeNode<S>[];
};
type NodeDraft<S> = DraftOf<S> & {
    readonly children: TreeDraft<S>;
};
type GivenNode<S> = GivenOf<S> & {
    readonly children?: readonly GivenNode<S>[];
};
interface TreeDraft<S> extends ListDraft<TreeNode<S>, NodeDraft<S>, GivenNode<S>> {
}
declare function tree<S extends Fields>(fields: S): Type<readonly TreeNode<S>[], TreeDraft<S>, readonly GivenNode<S>[]>;
export { BothDraft, type ChangeOptions, type CounterDraft, CrdtError, type CrdtErrorCode, Document, type DocumentChange, type DocumentListener, type DocumentOptions, type DocumentSchema, type DraftOf, Forgetting, type GivenNode, type GivenOf, type Growth, type ListDraft, type MapDraft, type MarkExpansion, type MultiValueDraft, type NodeDraft, type Path, type PlaceInText, type Pruning, type Reports, type RichTextDraft, type Schema, type SetDraft, type Span, type Store, SumDraft, type TextDraft, type TreeDraft, type TreeNode, type Type, type ValueOf, type VersionVector, type Which, anchorAt, both, counter, forgetting, highest, last, list, lww, map, max, mergeUpdates, multiValue, positionOf, pruning, richText, set, sum, text, tree };
