import { a as CommitOptions, r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
type CalendarUnit = "day" | "week" | "month" | "quarter" | "year";
interface Sample {
    readonly time: number;
    readonly value: number;
}
interface SeriesIndexOptions extends IndexOptions {
    readonly partitionMs?: number | undefined;
}
interface SampleId {
    readonly source: string;
    readonly time: number;
}
interface TimeRange {
    readonly from?: number | undefined;
    readonly to?: number | undefined;
}
interface SamplesOptions extends TimeRange {
    readonly reverse?: boolean | undefined;
    readonly limit?: number | undefined;
    readonly maxSamples?: number | undefined;
}
interface AggregateOptions extends TimeRange {
    readonly everyMs: number;
    readonly origin?: number | undefined;
    readonly maxBuckets?: number | undefined;
    readonly maxSamples?: number | undefined;
}
interface CalendarAggregateOptions extends Omit<AggregateOptions, "everyMs" | "origin"> {
    readonly every: CalendarUnit;
    readonly timeZone?: string | undefined;
}
interface Bucket {
    readonly start: number;
    readonly count: number;
    readonly sum: number;
    readonly min: number;
    readonly max: number;
    readonly mean: number;
}
interface SeriesIndex extends Index<number, SampleId> {
    add(source: string, samples: Iterable<Sample>, options?: CommitOptions): Promise<void>;
    samples(source: string, options?: SamplesOptions): Sample[];
    aggregate(source: string, options: AggregateOptions): Bucket[];
    sources(): string[];
    dropBefore(time: number): Promise<number>;
}
interface CalendarSeriesIndex extends SeriesIndex {
    aggregate(source: string, options: AggregateOptions | CalendarAggregateOptions): Bucket[];
}
declare function openSeriesIndex(options: SeriesIndexOptions): Promise<CalendarSeriesIndex>;
export { type AggregateOptions, type Bucket, type CalendarAggregateOptions, type CalendarSeriesIndex, type CalendarUnit, type Sample, type SampleId, type SamplesOptions, type SeriesIndex, type SeriesIndexOptions, type TimeRange, openSeriesIndex };
