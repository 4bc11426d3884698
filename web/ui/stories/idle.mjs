import assert from 'node:assert/strict'

const polled = ['/api/v1/cluster', '/api/v1/status'] // by the header

export default {
  title: 'an idle page reads nothing but what the header polls',
  fresh: true,
  async run(s) {
    const page = await s.login()
    await s.go(page, '/access?tab=tokens')
    await s.sees(page.getByRole('table'))

    let paths = []
    page.on('request', (request) => paths.push(new URL(request.url()).pathname))

    // A new demo still has a few changes to make.
    const staysIdle = async () => {
      paths = []
      for (let polls = 0; polls < 4; polls++) await page.waitForResponse('**/api/v1/cluster')
      assert.deepEqual(
        paths.filter((path) => !polled.includes(path)),
        [],
      )
      assert.ok(paths.length <= 6, `it read ${paths.join(', ')}`)
    }
    await s.until('the page is idle', staysIdle, 60_000)
  },
}
