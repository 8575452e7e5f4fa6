type Scalar = string | number | bigint | boolean | Date | null;
interface Comparison {
    readonly eq?: Scalar;
    readonly ne?: Scalar;
    readonly in?: readonly Scalar[];
    readonly gt?: Scalar;
    readonly gte?: Scalar;
    readonly lt?: Scalar;
    readonly lte?: Scalar;
}
type Conditions = Readonly<Record<string, Scalar | Comparison>>;
type Filter = Conditions | readonly Conditions[];
export { Scalar as i, Conditions as n, Filter as r, Comparison as t };
