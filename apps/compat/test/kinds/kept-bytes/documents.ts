/** The calls of `@ds/crdt` that keep bytes. */
import { decode, encode, lwwRegister, Text, pruning as textPruning } from '@ds/crdt';
import { Document, list, lww, pruning } from '@ds/crdt/document';
import { DeltaReplica } from '@ds/crdt/sync';
import type { Keeper, Keepers } from './keeper.ts';

const ICON = Uint8Array.of(1, 2, 3, 4);
const OPTIONS = { schema: { icon: lww<Uint8Array | null>(null), todos: list('') }, pruning };

const documentOf = (replica: number) => new Document({ ...OPTIONS, replica });
type Board = ReturnType<typeof documentOf>;

function edit(board: Board): Uint8Array[] {
  return [
    board.change((draft) => void (draft.icon = ICON))!,
    ...['milk', 'ink'].map((todo) => board.change(({ todos }) => todos.push(todo))!),
  ];
}

/** The value of `board`, and that of a document that is loaded from its save or its history. */
function copiesOf(board: Board): unknown {
  const follower = documentOf(4);
  follower.apply(board.updateSince());
  const loaded = Document.load(board.save(), { ...OPTIONS, replica: 3 });
  return [board.value, loaded.value, follower.value];
}

function documentRow(how: 'apply' | 'load', isPruned: boolean): Keeper {
  return (_, lend) => {
    const writer = documentOf(1);
    edit(writer);
    if (isPruned) {
      writer.clearUndo();
      writer.prune(new Map());
    }

    const reader =
      how === 'load'
        ? Document.load(lend(writer.save()), { ...OPTIONS, replica: 2 })
        : documentOf(2);
    if (how === 'apply') reader.apply(lend(writer.updateSince()));
    return () => copiesOf(reader);
  };
}

const textOf = (replica: number) => new Text({ replica, pruning: textPruning });

function textRow(how: 'apply' | 'load', isPruned: boolean): Keeper {
  return (_, lend) => {
    const writer = textOf(1);
    writer.insert(0, 'hello, world');
    writer.delete(0, 7);
    if (isPruned) writer.prune(new Map());

    const options = { replica: 2, pruning: textPruning };
    const reader = how === 'load' ? Text.load(lend(writer.save()), options) : textOf(2);
    if (how === 'apply') reader.apply(lend(writer.updateSince()));
    return () => {
      reader.insert(0, 'new ');
      return [reader.toString(), reader.updateSince(), reader.save()];
    };
  };
}

const register = lwwRegister<Uint8Array>();
const replicaOf = (replica: number) => new DeltaReplica({ type: register, replica });

function writtenRegister(icon: Uint8Array) {
  const writer = replicaOf(1);
  writer.change((state, replica) => register.mutators.set(state, replica, icon, 1));
  return writer;
}

export const DOCUMENTS: Keepers = {
  'Document.apply': documentRow('apply', false),
  'Document.apply, of a pruned history': documentRow('apply', true),
  'Document.apply, out of order': (_, lend) => {
    const [first, ...later] = edit(documentOf(1));
    const reader = documentOf(2);
    for (const update of later) reader.apply(lend(update));
    return () => {
      reader.apply(first!);
      return copiesOf(reader);
    };
  },
  'Document.load': documentRow('load', false),
  'Document.load, of a pruned history': documentRow('load', true),
  'Document.change': (_, lend) => {
    const board = documentOf(1);
    board.change((draft) => void (draft.icon = lend(ICON)));
    return () => copiesOf(board);
  },
  'Document.assign': (_, lend) => {
    const board = documentOf(1);
    board.assign((state) => ({ ...state, icon: lend(ICON) }));
    return () => copiesOf(board);
  },

  'Text.apply': textRow('apply', false),
  'Text.apply, of a pruned history': textRow('apply', true),
  'Text.apply, out of order': (_, lend) => {
    const [writer, reader] = [textOf(1), textOf(2)];
    writer.insert(0, 'hello');
    const [first, version] = [writer.updateSince(), writer.version()];
    writer.insert(5, ', world');
    reader.apply(lend(writer.updateSince(version)));
    return () => {
      reader.apply(first);
      return reader.toString();
    };
  },
  'Text.load': textRow('load', false),
  'Text.load, of a pruned history': textRow('load', true),

  decode: (_, lend) => {
    const state = decode(register, lend(encode(register, writtenRegister(ICON).state)));
    return () => register.value(state);
  },
  'a write to a register': (_, lend) => {
    const writer = writtenRegister(lend(ICON));
    return () => writer.value;
  },
  'DeltaReplica.apply': (_, lend) => {
    const reader = replicaOf(2);
    reader.apply(lend(writtenRegister(ICON).updateSince()));
    return () => [reader.value, reader.updateSince()];
  },
};
