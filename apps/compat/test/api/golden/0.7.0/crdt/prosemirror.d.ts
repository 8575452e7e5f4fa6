import { a as DocumentSchema, h as Path, t as Document, u as Type } from "./document-DEdyfUKL.js";
import { a as ListDraft, d as Span, t as MapDraft, u as RichTextDraft } from "./map-CspvHZOr.js";
import { t as Plain } from "./plain-D5TFl3g8.js";
import { n as UndoScope, t as CursorRoom } from "./remote-cursors-BzXbIGVc.js";
import { Schema } from "prosemirror-model";
import { Command, Plugin } from "prosemirror-state";
import { EditorView } from "prosemirror-view";
interface Block {
    readonly type: string;
    readonly attrs: {
        readonly [name: string]: Plain;
    };
    readonly text: readonly Span[];
    readonly children: readonly Block[];
}
interface BlockDraft {
    type: string;
    readonly attrs: MapDraft<Plain, Plain>;
    readonly text: RichTextDraft<string>;
    readonly children: BlocksDraft;
}
interface GivenBlock {
    readonly type?: string;
    readonly attrs?: {
        readonly [name: string]: Plain;
    };
    readonly text?: string;
    readonly children?: readonly GivenBlock[];
}
interface BlocksDraft extends ListDraft<Block, BlockDraft, GivenBlock> {
}
declare function content(schema: Schema): Type<readonly Block[], BlocksDraft, readonly GivenBlock[]>;
type SharedContentRoom = CursorRoom;
interface SharedContentOptions {
    readonly room?: SharedContentRoom;
    readonly undoScope?: UndoScope;
}
declare function sharedContent<S extends DocumentSchema>(document: Document<S>, path: Path, options?: SharedContentOptions): Plugin;
declare const undo: Command;
declare const redo: Command;
declare function blockAt(view: EditorView, position: number): Block | undefined;
export { type Block, type BlockDraft, type BlocksDraft, type Path, type SharedContentOptions, type SharedContentRoom, blockAt, content, redo, sharedContent, undo };
