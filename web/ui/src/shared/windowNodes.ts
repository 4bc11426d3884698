import type { Schemas } from '../api/client'

type Node = Schemas['NodeWindow']

/** The rank of a node that has applied a control, and no longer sends clients to its target. */
const applied = 4

function rank(node: Node): number {
  if (node.stopped) return 3
  if (!node.reachable) return 0
  if (node.error || !node.publishedAt) return 1
  return node.stillServed?.length ? 2 : applied
}

/** The most edges that get a row, because one problem can affect them all. */
const maxEdges = 20

/** Returns the nodes of a TTL window to list, problems first, and a sentence about the edges that are left out. */
export function windowNodes(nodes: readonly Node[]): { listed: readonly Node[]; rest?: string } {
  if (!nodes.some((node) => node.edge)) return { listed: nodes }

  const sorted = nodes.toSorted((a, b) => rank(a) - rank(b) || a.node.localeCompare(b.node))
  const edges = sorted.filter((node) => node.edge)
  const troubled = edges.filter((node) => rank(node) !== applied)
  const shown = new Set(troubled.slice(0, maxEdges))
  const listed = sorted.filter((node) => !node.edge || shown.has(node))
  if (shown.size === edges.length) return { listed }

  const done = `Applied on ${edges.length - troubled.length} of ${edges.length} edges.`
  const more = troubled.length - shown.size
  return { listed, rest: more > 0 ? `${done} The list leaves out ${more} of the others.` : done }
}
