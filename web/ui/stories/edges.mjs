/** A cluster of a hundred members. The edges are added to the responses of the demo's three nodes. */
const names = Array.from({ length: 97 }, (_, i) => `edge${i + 1}`)
const lost = names.filter((_, i) => i % 12 === 11)
const behind = ['edge50', 'edge70']

function addEdges(cluster) {
  const edges = names.map((node) => {
    const edge = { id: node, node, region: cluster.members[0].region, voter: false, edge: true }
    if (lost.includes(node))
      return { ...edge, cluster: '192.0.2.1:7300', feature: 17, reachable: false, lastHeard: '5m0s' }
    return { ...cluster.members[0], ...edge }
  })

  const alarms = [
    { code: 'edges-lost', severity: 'warning', text: `8 edges are lost: ${lost.join(', ')}`, members: lost },
    { code: 'edges-behind', severity: 'warning', text: `2 edges are behind: ${behind.join(', ')}`, members: behind },
  ]
  return { ...cluster, members: [...cluster.members, ...edges], alarms, warnings: alarms.map((a) => a.text) }
}

function addEdgeWindows(list) {
  for (const { window } of list.items) {
    const [first] = window.nodes
    window.state = 'incomplete'
    for (const node of names) {
      const edge = { node, id: node, edge: true, reachable: !lost.includes(node) }
      window.nodes.push(edge.reachable && !behind.includes(node) ? { ...first, ...edge } : edge)
    }
  }
  return list
}

export default {
  title: 'with a hundred members, those that have a problem come first',
  variants: true,
  async run(s) {
    const page = await s.login()
    const rewrite = (url, change) =>
      page.route(url, async (route) => route.fulfill({ json: change(await (await route.fetch()).json()) }))
    await rewrite(/api\/v1\/cluster(\?|$)/, addEdges)
    await rewrite(/api\/v1\/controls(\?|$)/, addEdgeWindows)
    const firstRow = (table) => page.getByRole('table', { name: table }).locator('[role="row"][data-index="0"]')

    await s.step('the cluster page leads with the lost edges', async () => {
      await s.go(page, '/cluster', 'Cluster')
      await s.sees(page.getByText('10 edges need attention'))
      await s.sees(firstRow('Members').filter({ hasText: 'edge12' }).filter({ hasText: 'unreachable' }))
      await s.look(page, 'a hundred members')

      await firstRow('Members').getByRole('link', { name: 'edge12' }).click()
      await s.sees(page.getByText('None: an edge only serves DNS'))
      await s.look(page, 'an edge')
    })

    await s.step('a drain lists only the edges that hold it up', async () => {
      const { body: cluster } = await s.put('GET', '/cluster')
      const target = `region/${cluster.members[0].region}`
      const { body } = await s.put('POST', '/controls', { action: 'drain', target, reason: 'edges' })

      await s.go(page, `/controls/${body.id}`, /Drain/)
      await s.sees(firstRow('Nodes').filter({ hasText: 'edge12' }))
      await s.sees(page.getByText('Applied on 87 of 97 edges.'))
      await s.look(page, 'a drain with a hundred nodes')
      await s.put('DELETE', `/controls/${body.id}`)
    })
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  },
}
