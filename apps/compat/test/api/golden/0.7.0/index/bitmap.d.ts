import { i as Scalar, n as Conditions, r as Filter, t as Comparison } from "./filter-B8aJp1e8.js";
import { r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
type ColumnValue = string | number | boolean | null;
interface BitmapIndexOptions extends IndexOptions {
    readonly columns: readonly string[];
}
interface CountOptions {
    readonly maxBitmaps?: number | undefined;
}
interface IdsOptions extends CountOptions {
    readonly limit?: number | undefined;
    readonly offset?: number | undefined;
}
interface ValueCount {
    readonly value: ColumnValue;
    readonly count: number;
}
interface BitmapIndex extends Index<object> {
    count(filter: Filter, options?: CountOptions): number;
    countBy(column: string, filter: Filter, options?: CountOptions): ValueCount[];
    where(filter: Filter, options?: IdsOptions): {
        ids: string[];
        total: number;
    };
}
declare function openBitmapIndex(options: BitmapIndexOptions): Promise<BitmapIndex>;
export { type BitmapIndex, type BitmapIndexOptions, type ColumnValue, type Comparison, type Conditions, type CountOptions, type Filter, type IdsOptions, type Scalar, type ValueCount, openBitmapIndex };
