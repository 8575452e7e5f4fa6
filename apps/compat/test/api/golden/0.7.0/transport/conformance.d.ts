import { c as Transport, i as NodeId } from "./transport-xG7uwgqD.js";
import { TestRunner } from "@ds/clock/conformance";
interface PlainCase {
    readonly message: unknown;
    readonly arrives: unknown;
}
declare function sameMessage(a: unknown, b: PlainCase["arrives"]): boolean;
interface NetworkUnderTest {
    join(id: NodeId): Transport | Promise<Transport>;
    settle(): void | Promise<void>;
    cut(a: NodeId, b: NodeId): void | Promise<void>;
    heal(a: NodeId, b: NodeId): void | Promise<void>;
    addressOf?(from: NodeId, to: NodeId): string | undefined;
    readonly handlerErrors: readonly unknown[];
    close(): void | Promise<void>;
}
interface TransportConformance extends TestRunner {
    create(): NetworkUnderTest | Promise<NetworkUnderTest>;
}
declare function transportConformance(options: TransportConformance): void;
export { NetworkUnderTest, TransportConformance, sameMessage, transportConformance };
