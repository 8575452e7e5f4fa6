import { a as DocumentSchema, h as Path, t as Document } from "./document-DEdyfUKL.js";
import { n as UndoScope, t as CursorRoom } from "./remote-cursors-BzXbIGVc.js";
import { Extension } from "@codemirror/state";
type SharedTextRoom = CursorRoom;
interface SharedTextOptions {
    readonly room?: SharedTextRoom;
    readonly undoScope?: UndoScope;
}
declare function sharedText<S extends DocumentSchema>(document: Document<S>, path: Path, options?: SharedTextOptions): Extension;
export { type SharedTextOptions, type SharedTextRoom, sharedText };
