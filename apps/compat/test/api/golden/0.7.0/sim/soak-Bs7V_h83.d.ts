interface SoakOptions {
    readonly firstSeed: number;
    readonly seeds: number;
    readonly signal: AbortSignal;
    progress(text: string): void;
}
interface SoakResult {
    readonly seeds: number;
    readonly failed: {
        seed: number;
        message: string;
    }[];
    readonly coverage: Record<string, number>;
}
declare function soak(options: SoakOptions, scenario: (seed: number) => Promise<object>): Promise<SoakResult>;
export { SoakResult as n, soak as r, SoakOptions as t };
