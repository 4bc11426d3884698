/** What the overview reads first. It imports nothing: main.ts asks for it before any other code is there. */
export const paths = ['/status', '/regions', '/services', '/pools', '/pool-health', '/controls', '/drills', '/geo/points', '/windows', '/safety', '/stats', '/load'] as const
export const reads = [...paths, '/answers', '/revisions?limit=40'] as const
