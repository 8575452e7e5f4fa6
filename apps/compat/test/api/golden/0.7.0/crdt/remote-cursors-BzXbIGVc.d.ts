type UndoScope = "field" | "document";
interface CursorRoom {
    readonly status: {
        readonly others: readonly {
            readonly id: string;
        }[];
    };
    readonly onStatus: (listener: () => void) => () => void;
    setPresence(presence: {
        readonly cursor: string;
    }): void;
}
export { UndoScope as n, CursorRoom as t };
