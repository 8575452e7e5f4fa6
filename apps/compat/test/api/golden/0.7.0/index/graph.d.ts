import { r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
type GraphProperties = Readonly<Record<string, unknown>>;
interface Vertex {
    readonly label?: string | undefined;
    readonly properties?: GraphProperties | undefined;
}
interface Edge extends Vertex {
    readonly from: string;
    readonly to: string;
    readonly weight?: number | undefined;
}
type GraphElement = Vertex | Edge;
type Direction = "out" | "in" | "both";
interface EdgeOptions {
    readonly direction?: Direction | undefined;
    readonly label?: string | undefined;
    readonly maxEdges?: number | undefined;
}
interface Neighbor {
    readonly id: string;
    readonly edge: string;
    readonly weight: number;
}
interface TraversalOptions extends EdgeOptions {
    readonly weighted?: boolean | undefined;
    readonly maxDepth?: number | undefined;
}
interface Reached {
    readonly id: string;
    readonly depth: number;
    readonly distance: number;
}
interface Path {
    readonly vertices: string[];
    readonly edges: string[];
    readonly distance: number;
}
interface GraphIndex extends Index<GraphElement> {
    get(id: string): GraphElement | undefined;
    neighbors(vertex: string, options?: EdgeOptions): Neighbor[];
    traverse(start: string, options?: TraversalOptions): Reached[];
    shortestPath(from: string, to: string, options?: TraversalOptions): Path | undefined;
    vertices(options?: Pick<EdgeOptions, "maxEdges">): string[];
}
declare function openGraphIndex(options: IndexOptions): Promise<GraphIndex>;
interface IterationOptions extends EdgeOptions {
    readonly iterations?: number | undefined;
}
interface PageRankOptions extends IterationOptions {
    readonly damping?: number | undefined;
}
declare function pageRank(graph: GraphIndex, options?: PageRankOptions): Map<string, number>;
declare function components(graph: GraphIndex, options?: EdgeOptions): Map<string, string>;
declare function communities(graph: GraphIndex, options?: IterationOptions): Map<string, string>;
declare function clusteringCoefficients(graph: GraphIndex, options?: EdgeOptions): Map<string, number>;
export { type Direction, type Edge, type EdgeOptions, type GraphElement, type GraphIndex, type GraphProperties, type IterationOptions, type Neighbor, type PageRankOptions, type Path, type Reached, type TraversalOptions, type Vertex, clusteringCoefficients, communities, components, openGraphIndex, pageRank };
