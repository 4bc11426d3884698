/** A server that has only IPv4 in one pool, and both families in another. */
import assert from 'node:assert/strict'

export default {
  title: 'a dual-stack server has the name and the state that the node gives it',
  fresh: true,
  async run(s) {
    const page = await s.login()
    const rows = page.getByRole('table', { name: 'Servers' }).getByRole('row', { name: /192\.0\.2\.7/ })
    const pool = (name, endpoint) => s.put('PUT', `/pools/${name}`, { name, region: 'us-east', endpoints: [endpoint] })
    const forceDown = (target) => s.put('POST', '/controls', { target, action: 'force-down', reason: 'test' })

    await s.step('Health shows it once, and follows edits of its pools', async () => {
      await s.go(page, '/health', 'Health')
      await pool('four', { name: 'server-1', address: '192.0.2.7' })
      await s.sees(rows.getByRole('link', { name: '192.0.2.7', exact: true }))

      await pool('both', { name: 'db1', addresses: ['2001:db8::7', '192.0.2.7'] })
      await s.sees(rows.getByRole('link', { name: 'db1 (192.0.2.7)' }))
      assert.equal(await rows.count(), 1)
    })

    await s.step('it is down if one endpoint is, and nothing is known of the other', async () => {
      await forceDown('endpoint/four/server-1')
      await s.sees(rows.getByText('down', { exact: true }))
      await s.look(page, 'health')

      await s.go(page, '/health/both/db1', 'db1 (192.0.2.7)')
      await s.sees(page.locator('h1').locator('..').getByText('down', { exact: true }))
      await s.look(page, 'server')
    })

    await s.step('a page that only names servers does not read them again when health changes', async () => {
      const reads = []
      page.on('request', (request) => request.url().includes('/api/v1/servers') && reads.push(request.url()))
      await s.go(page, '/controls', 'Drains')
      await s.sees(page.getByText('server db1 (192.0.2.7) in pool four'))

      const before = reads.length
      await forceDown('endpoint/both/db1')
      await s.sees(page.getByText('server db1 (192.0.2.7) in pool both'))
      assert.equal(reads.length, before)
    })
  },
}
