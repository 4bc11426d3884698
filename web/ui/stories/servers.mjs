import assert from 'node:assert/strict'
import { createServer } from 'node:http'

import { forms } from './lib/forms.mjs'

const names = ['shop', 'api', 'blog'].map((name) => `${name}.example.com`)
const ip = (n) => `127.0.9.${n}`

async function tell(s) {
  const page = await s.login()
  const f = forms(s, page)
  const before = await f.stored('/config')
  for (const name of names) {
    const servers = ['us-east', 'us-east', 'eu-central'].map((region, i) => ({ region, address: ip(i + 1) }))
    const { changes } = (await s.put('POST', '/suggestions/service', { name, check: `http://${name}:8099/`, servers }))
      .body
    await s.put('POST', '/changes', { changes })
  }

  const box = page.getByRole('dialog')
  const row = (n) => page.getByRole('table', { name: 'Servers' }).getByRole('row', { name: ip(n) })
  const server = async (n) => (await f.stored(`/servers?address=${ip(n)}`)).items[0]
  const others = /also used by api\.example\.com, blog\.example\.com/
  const submit = async (what) => {
    await s.sees(box.locator('button[type=submit]:enabled'))
    if (what) await s.look(page, what)
    await box.locator('button[type=submit]').click()
    await s.gone(box)
  }

  /** Makes another change just before the page's next write to a path. */
  const overtake = (path, change) => {
    let done
    return page.route(`**/api/v1${path}`, async (route) => {
      if (route.request().method() !== 'GET') await (done ??= change())
      await route.fallback()
    })
  }
  const register = () => s.put('PUT', '/pools/web-us-east/endpoints/auto', { name: 'auto', address: '127.0.1.9' })
  const deregister = () => s.put('DELETE', '/pools/web-us-east/endpoints/auto')

  await s.step('add a server in a new region to all three', async () => {
    await s.go(page, `/services/${names[0]}`)
    await s.open(page, 'Add server')
    await f.fill({ Address: '127.0.9.300', Region: 'dc7' })
    await f.error('Address', /127\.0\.9\.300/)
    await f.fill({ Address: ip(4) })
    await f.error('Location', /dc7/)
    await f.fill({ Location: 'SFO' })
    for (const name of names.slice(1)) await box.getByRole('checkbox', { name }).check()
    await submit('add')
    await s.sees(row(4).getByText('dc7', { exact: true }))
    assert.equal((await server(4)).services.length, 3)
  })
  await s.step('replace an address by keyboard, after a failed probe', async () => {
    await s.open(page, `Replace ${ip(1)}`)
    await page.keyboard.press('Escape')
    await s.gone(box)
    await page.keyboard.press('Enter')
    await s.sees(box.getByText(others))
    await s.sees(box.locator('input:focus'))
    await page.keyboard.type(ip(99))
    await page.keyboard.press('Tab')
    await page.keyboard.press('Space')
    await s.sees(box.locator('button[type=submit]:enabled'))
    await page.keyboard.press('Enter')
    await s.sees(f.button('Send clients there anyway'))
    await s.look(page, 'failed probe')

    await f.fill({ 'New address': ip(5) })
    await submit('replace')
    await s.sees(row(5))
    await s.sees(page.getByRole('link', { name: 'Review or undo' }))
    await s.look(page, 'replaced')
    assert.equal(await server(1), undefined)
  })
  await s.step('the form of a pool offers the same', async () => {
    await s.go(page, '/edit/pool/shop-eu-central')
    await f.fill({ Address: ip(6), Weight: '2' })
    await s.sees(page.getByText(others))
    await page.getByLabel('Change the address in every service').check()
    await s.sees(f.preview.getByText('pool/blog-eu-central'))
    await s.look(page, 'pool form')
    await f.save('Save changes')
    assert.equal((await server(6)).services.length, 3)
    assert.equal((await f.stored('/pools/shop-eu-central')).endpoints[0].weight, 2)
  })
  await s.step('drain and lift a whole server, while others register', async () => {
    for (const n of [2, 4, 5, 6])
      await s.until(`${ip(n)} is up`, async () => assert.equal((await server(n)).state, 'up'))
    await s.go(page, `/services/${names[0]}`)
    await s.open(page, row(2).getByRole('button', { name: 'Drain' }))
    await s.sees(box.getByText(/blog\.example\.com: /))
    await f.fill({ Reason: 'kernel' })
    await overtake('/controls', register)
    await submit('drain')
    assert.equal((await server(2)).state, 'drained')

    await overtake('/controls/c*', deregister)
    await s.confirm(page, row(2).getByRole('button', { name: 'Undrain' }))
  })
  await s.step('a drain whose preview has changed is shown again', async () => {
    await s.open(page, row(2).getByRole('button', { name: 'Drain' }))
    await s.sees(box.getByText(/shop\.example\.com: /))
    await f.fill({ Reason: 'kernel' })
    await overtake('/controls', () =>
      s.put('POST', '/controls', { target: `address/${ip(5)}`, action: 'drain', reason: 'disk' }),
    )
    await box.locator('button[type=submit]').click()
    await s.sees(box.getByText('Someone changed this'))
    await f.button('Cancel').click()
    await s.gone(box)
    await s.confirm(page, row(5).getByRole('button', { name: 'Undrain' }))
  })
  await s.step('remove one server here, and another everywhere', async () => {
    await s.confirm(page, `Remove ${ip(2)}`)
    assert.deepEqual((await server(2)).services, names.slice(1))

    await s.open(page, `Remove ${ip(4)}`)
    await box.getByLabel('Remove it in every service').check()
    await submit('remove')
    await s.gone(row(4))
    assert.equal(await server(4), undefined)
  })
  await s.step('change the health check and the TTL', async () => {
    await s.open(page, 'Health check and TTL')
    await s.sees(box.getByText(`Now: http://${names[0]}:8099/`))
    assert.equal(await box.getByLabel('URL to check').inputValue(), `http://${names[0]}:8099/`)
    await f.fill({ 'URL to check': `http://${names[0]}:8099/ready`, TTL: '20' })
    await submit('update')
    assert.equal((await f.stored('/monitors/shop')).http.path, '/ready')
    const { ttl } = await f.stored(`/services/${names[0]}`)
    assert.equal(ttl.max ?? ttl, 20)
  })
  await s.step('deleting the services leaves nothing behind', async () => {
    for (const name of names) {
      await s.go(page, `/services/${name}`)
      await s.open(page, 'Delete')
      await box.getByLabel(/^Type /).fill(name)
      await submit(name === names[0] && 'delete')
    }

    await s.go(page, '/edit/region/dc7')
    await s.confirm(page, 'Delete')
    assert.deepEqual(await f.stored('/config'), before)
    assert.deepEqual((await f.stored('/controls')).items, [])
  })
}

export default {
  title: 'add, replace, drain and remove the servers that three services share',
  fresh: true,
  variants: true,
  order: 21,
  async run(s) {
    const backends = [1, 2, 3, 4, 5, 6].map((n) => createServer((_, res) => res.end()).listen(8099, ip(n)))
    try {
      await tell(s)
    } finally {
      for (const backend of backends) backend.close().closeAllConnections()
    }
  },
}
