interface Limits {
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
}
declare const DEFAULT_LIMITS: Limits;
declare function checkLimits({ maxKeyBytes, maxValueBytes }: Limits): void;
export { Limits as n, checkLimits as r, DEFAULT_LIMITS as t };
