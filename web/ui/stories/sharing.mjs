/** A configuration that several services, files and tools share. */
import assert from 'node:assert/strict'

import { forms } from './lib/forms.mjs'

export default {
  title: 'templates, inside answers, cloud regions, several YAML documents, owners and a token for servers',
  fresh: true,
  variants: true,
  async run(s) {
    const page = await s.login()
    const f = forms(s, page)
    await s.step('a template is created and used', async () => {
      await s.go(page, '/templates', 'Templates')
      await page.getByRole('link', { name: 'New template' }).click()
      await f.fill({ Name: 'europe-first' })
      await f.pick('Pool', 'web-eu', f.group('child 1'))
      await f.pick('Pool', 'web-us', f.group('child 2'))
      await s.sees(f.preview.getByText('template/europe-first'))
      await s.look(page, 'template form')
      await f.save('Create template')
      assert.deepEqual((await f.stored('/templates/europe-first')).steer, {
        failover: [{ pool: 'web-eu-central' }, { pool: 'web-us-east' }],
      })
      await s.put('PUT', '/services/shop.example.com', {
        name: 'shop.example.com',
        owner: 'terraform',
        steer: { template: 'europe-first' },
      })
      await s.sees(page.getByRole('row', { name: 'europe-first' }).getByText('shop.example.com'))
      await s.look(page, 'templates')
    })
    await s.step('a service gets inside answers, and then only those', async () => {
      const service = '/services/shop.example.com'
      const inside = { sources: ['10.0.0.0/8'], steer: { pool: 'web-ap-southeast' } }
      await s.go(page, '/edit/service/shop.example.com', 'Edit service')
      await page.getByLabel('Give my own networks different answers').check()
      await f.fill({ 'Inside networks': '10.0.0.0/8' })
      await f.pick('Pool', 'web-ap', f.group('inside steering'))
      await s.sees(f.preview.getByText('(inside)'))
      await s.look(page, 'inside form')
      await f.save('Save changes')
      assert.deepEqual(await f.stored(service), {
        name: 'shop.example.com',
        owner: 'terraform',
        steer: { template: 'europe-first' },
        inside,
      })
      await s.go(page, '/edit/service/shop.example.com', 'Edit service')
      await page.getByLabel('Give no addresses to other networks').check()
      await f.save('Save changes')
      assert.deepEqual((await f.stored(service)).inside, inside)
      await s.go(page, `${service}?client=10.0.0.1`)
      await s.sees(page.getByText('Queries from outside your networks get no records.'))
      await s.sees(
        page
          .getByRole('region', { name: 'The inside steering tree' })
          .locator('[data-kept=true]')
          .getByText('web-ap-southeast'),
      )
      await s.sees(page.getByText('Traffic by region'))
      await s.look(page, 'inside tree')
    })
    await s.step('a cloud region is found by its name, and a city keeps its name', async () => {
      await s.go(page, '/new/region', 'New region')
      await f.fill({ Name: 'spare', Location: 'us-east-1' })
      await s.sees(page.getByRole('option', { name: 'aws/us-east-1 (Ashburn)' }))
      await s.look(page, 'cloud region')
      await page.keyboard.press('Enter')
      await f.save('Create region')
      assert.deepEqual((await f.stored('/regions/spare')).place, { cloud: 'aws/us-east-1' })
      await s.go(page, '/edit/region/spare', 'Edit region spare')
      await f.fill({ Location: 'malaga' })
      await page.getByRole('option', { name: /laga, Spain/ }).click()
      await s.until('the field shows the city', async () =>
        assert.match(await s.field(page, 'Location').inputValue(), /laga, Spain/),
      )
      await f.save('Save changes')
      await s.sees(page.getByRole('row', { name: 'spare' }).getByText(/laga, Spain/))
    })
    await s.step('the YAML editor joins several documents', async () => {
      const text = (region) =>
        [
          'pools:',
          '  - name: shared',
          '    owner: terraform',
          '    endpoints:',
          '      - {name: a, address: 192.0.2.1}',
          '      - {name: b, address: 192.0.2.2, owner: external-dns}',
          '---',
          'pools:',
          `  - {name: second, region: ${region}, endpoints: [{name: a, address: 192.0.2.3}]}`,
        ].join('\n')
      await s.go(page, '/new/pool', 'New pool')
      await f.view('YAML')
      await page.getByLabel('YAML or JSON').fill(text('nowhere'))
      await s.sees(page.getByRole('button', { name: /^Line 9, column/ }))
      await page.getByLabel('YAML or JSON').fill(text('spare'))
      await s.sees(f.preview.getByText('pool/second'))
      await f.save('Create pool')
      assert.equal((await f.stored('/pools/second')).region, 'spare')
    })
    await s.step('lists and pages say who manages an object', async () => {
      await s.sees(page.getByRole('row', { name: 'shared' }).getByText('terraform', { exact: true }))
      await s.sees(page.getByText('192.0.2.2 (managed by external-dns)'))
      await s.look(page, 'pools')
      await s.put('PUT', '/notifications/oncall', {
        name: 'oncall',
        owner: 'terraform',
        webhook: { url: 'https://127.0.0.1:9/' },
        route: { events: ['drill'] },
      })
      for (const [path, owner] of [
        ['/services', 'terraform'],
        ['/services/shop.example.com', 'terraform'],
        ['/health/shared/b', 'external-dns'],
        ['/notifications', 'terraform'],
      ]) {
        await s.go(page, path)
        await s.sees(page.getByText(owner, { exact: true }))
      }
      await s.look(page, 'receivers')
      await s.go(page, '/access', 'Access')
      for (const tab of await page.getByRole('tab').all()) {
        const { x, width } = await tab.boundingBox()
        assert.ok(x >= 0 && x + width <= s.variant.width, `the tab ${await tab.innerText()} is cut off`)
      }
    })
    await s.step('a form names the owners and keeps them, and can remove an endpoint that has one', async () => {
      await s.go(page, '/edit/pool/shared', 'Edit pool shared')
      await s.sees(page.getByText('This pool is managed by terraform.'))
      await s.sees(page.getByText('managed by external-dns'))
      await f.fill({ Weight: '2' }, page.getByRole('listitem', { name: 'Server 2' }))
      await s.sees(f.preview.getByText(/weight/))
      await s.look(page, 'owned pool')
      await f.save('Save changes')
      const { owner, endpoints } = await f.stored('/pools/shared')
      assert.deepEqual([owner, endpoints[1].owner, endpoints[1].weight], ['terraform', 'external-dns', 2])
      await s.go(page, '/edit/pool/shared', 'Edit pool shared')
      await f.button('Remove server 2').click()
      await s.sees(f.preview.getByText(/192\.0\.2\.2/))
      await s.look(page, 'removed endpoint')
      await f.save('Save changes')
      assert.deepEqual(
        (await f.stored('/pools/shared')).endpoints.map((e) => e.name),
        ['a'],
      )
    })
    await s.step('a token for servers that ask whether they are drained', async () => {
      await s.go(page, '/access?tab=tokens', 'Access')
      const box = await s.open(page, 'New token')
      await f.fill({ Name: 'web-servers' }, box)
      await s.choose(page, s.field(box, 'Role'), 'drain-status')
      await s.look(page, 'token')
      await f.button('Create', box).click()
      await s.sees(page.getByText('Copy your new token'))
      assert.equal((await f.stored('/tokens')).items.find((t) => t.name === 'web-servers').role, 'drain-status')
    })
  },
}
