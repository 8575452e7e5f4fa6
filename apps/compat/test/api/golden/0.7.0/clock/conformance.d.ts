import { t as Clock } from "./clock-BORzyCT8.js";
interface TestRunner {
    describe(name: string, define: () => void): void;
    it(name: string, test: () => void | Promise<void>): void;
    expect(actual: unknown): Expectation;
}
interface Expectation {
    toBe(expected: unknown): void;
    toEqual(expected: unknown): void;
}
interface TestResult {
    readonly title: string;
    readonly error?: unknown;
}
declare function runSuite(define: (runner: TestRunner) => void, isWanted?: (title: string) => boolean): Promise<TestResult[]>;
interface ClockUnderTest {
    readonly clock: Clock;
    settle(): void | Promise<void>;
    catchErrors(): {
        readonly errors: unknown[];
        stop(): void;
    };
}
interface ClockConformance extends TestRunner {
    create(): ClockUnderTest | Promise<ClockUnderTest>;
}
declare function clockConformance(options: ClockConformance): void;
export { ClockConformance, ClockUnderTest, type Expectation, type TestResult, type TestRunner, clockConformance, runSuite };
