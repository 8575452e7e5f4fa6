export type { CalendarUnit } from './series/calendar.ts';
export type { Sample } from './series/chunk-compression.ts';
export {
  type AggregateOptions,
  type Bucket,
  type CalendarAggregateOptions,
  type CalendarSeriesIndex,
  openSeriesIndex,
  type SampleId,
  type SamplesOptions,
  type SeriesIndex,
  type SeriesIndexOptions,
  type TimeRange,
} from './series/series-index.ts';
