interface BrokerNeed {
    readonly access: "read" | "write";
    readonly resource: "queue" | "topic";
    readonly name: string;
}
interface ReceivedWrite {
    readonly stream: string;
    readonly expectedVersion?: number | "exists" | undefined;
    readonly records: readonly {
        readonly type: string;
        readonly id?: string | undefined;
        readonly text: string;
        readonly data?: Uint8Array | undefined;
    }[];
}
declare function needOfStream(access: BrokerNeed["access"], stream: string): BrokerNeed | "shared" | undefined;
declare function needOfAppend(write: ReceivedWrite): ReturnType<typeof needOfStream>;
declare function needOfRegistration(record: ReceivedWrite["records"][number]): BrokerNeed | undefined;
declare function isStepOfQueueDeletion(write: ReceivedWrite): boolean;
declare const CATALOG = "ds-broker/catalog";
export { type BrokerNeed, CATALOG, type ReceivedWrite, isStepOfQueueDeletion, needOfAppend, needOfRegistration, needOfStream };
