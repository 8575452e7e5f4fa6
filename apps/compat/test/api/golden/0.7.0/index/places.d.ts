import { r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
interface Point {
    readonly lat: number;
    readonly lon: number;
}
interface Box {
    readonly south: number;
    readonly west: number;
    readonly north: number;
    readonly east: number;
}
interface Circle extends Point {
    readonly km: number;
}
declare function distanceKm(a: Point, b: Point): number;
declare function geohash(point: Point, length?: number): string;
declare function geohashBox(hash: string): Box;
declare function geohashNeighbors(hash: string): string[];
declare function geohashCover(region: Box | Circle, length: number): string[];
declare function placeKey(point: Point, id: string): string;
declare function quadkey(point: Point, level: number): string;
declare function quadkeyBox(key: string): Box;
interface Place extends Point {
    readonly id: string;
}
interface NearbyPlace extends Place {
    readonly km: number;
}
interface WithinOptions {
    readonly limit?: number | undefined;
    readonly maxPoints?: number | undefined;
}
interface NearOptions extends WithinOptions {
    readonly km?: number | undefined;
}
interface PlaceIndex extends Index<Point> {
    get(id: string): Point | undefined;
    near(center: Point, options?: NearOptions): NearbyPlace[];
    within(box: Box, options?: WithinOptions): Place[];
}
declare function openPlaceIndex(options: IndexOptions): Promise<PlaceIndex>;
export { type Box, type Circle, type NearOptions, type NearbyPlace, type Place, type PlaceIndex, type Point, type WithinOptions, distanceKm, geohash, geohashBox, geohashCover, geohashNeighbors, openPlaceIndex, placeKey, quadkey, quadkeyBox };
