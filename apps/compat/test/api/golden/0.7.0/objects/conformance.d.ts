import { f as ObjectStore } from "./object-store-VsVGnduX.js";
import { Coverage, Coverage as Coverage$1 } from "@ds/internal";
type Expect = (actual: unknown) => {
    toEqual(expected: unknown): void;
};
interface ObjectStoreUnderTest {
    readonly store: ObjectStore;
    close(): void | Promise<void>;
}
interface ObjectStoreConformance<Subject extends ObjectStoreUnderTest> {
    describe(name: string, define: () => void): void;
    it(name: string, test: () => Promise<void>): void;
    readonly expect: Expect;
    create(): Subject | Promise<Subject>;
    crash?(subject: Subject): Promise<ObjectStore>;
    readonly largeBytes?: number | undefined;
    readonly flatKeys?: boolean | undefined;
}
declare function objectStoreConformance<Subject extends ObjectStoreUnderTest>(options: ObjectStoreConformance<Subject>): Coverage$1;
export { type Coverage, type ObjectStoreConformance, type ObjectStoreUnderTest, objectStoreConformance };
