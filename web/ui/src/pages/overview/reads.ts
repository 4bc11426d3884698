/** What the overview reads first. It imports nothing: main.ts asks for it before any other code is there. */
export const paths = ['/status', '/regions', '/services', '/pools', '/pool-health', '/controls', '/geo/points', '/safety', '/load'] as const
export const reads = [...paths, '/answers', '/drills?open=true', '/windows?open=true', '/revisions?limit=40'] as const
