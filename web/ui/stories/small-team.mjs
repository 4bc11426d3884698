/** A team that uses only `meridian service` and `meridian server`: two machines behind three services. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

import { settled } from './lib/places.mjs'
import { bin } from './lib/world.mjs'

const jargon = /.*\b((endpoint|control|vantage|verdict|circuit)s?|server-\d+)\b.*/gi

/** What the page shows or speaks, with every fold open. Excerpts of the configuration are left out. */
function wording() {
  for (const fold of document.querySelectorAll('details')) fold.open ||= !fold.querySelector('pre')

  const hints = ['aria-label', 'title', 'placeholder', 'data-hint'].flatMap((name) =>
    [...document.querySelectorAll(`[${name}]:not(pre)`)].map((element) => element.getAttribute(name)),
  )
  return [document.title, document.body.innerText, ...hints].join('\n')
}

export default {
  title: 'a small team sees servers, and a page whose node is silent turns grey',
  world: 'emptyCluster',
  fresh: true,
  async run(s) {
    const env = { ...process.env, MERIDIAN_ADDR: s.addr, MERIDIAN_TOKEN: s.token }
    const meridian = (line) => promisify(execFile)(bin, line.split(' '), { env })
    for (const name of ['www', 'api', 'shop']) {
      const servers = '--server us-east=127.0.1.1 --server eu-central=127.0.2.1'
      await meridian(`service create ${name}.example.com --yes --check http://${name}.example.com:8000/ ${servers}`)
    }

    const page = await s.login()
    const table = page.getByRole('table', { name: 'Servers' })
    const row = table.getByRole('row', { name: /127\.0\.1\.1/ })
    const button = (name) => row.getByRole('button', { name })
    const drains = async () => (await s.put('GET', '/controls')).body.items

    const read = async (what) => {
      await settled(s, page)
      for (const line of new Set((await page.evaluate(wording)).match(jargon))) s.find(`${what}: ${line}`)
      if (!/^(drained|narrowed) /.test(what)) await s.look(page, what)
    }
    const visit = async (when, ...more) => {
      const paths = ['/', '/services/www.example.com', '/health/www-us-east/server-1', '/controls', ...more, '/health']
      for (const path of paths) {
        await s.go(page, path)
        await read(`${when} ${path}`)
      }
    }

    await s.step('Health has two servers, and the sidebar nine pages', async () => {
      await visit(
        'at rest',
        '/services',
        '/cluster',
        '/notifications',
        '/changes',
        '/new/service',
        '/edit/service/www.example.com',
      )
      await s.sees(row.getByText('api.example.com, shop.example.com, www.example.com'))
      assert.equal(await table.locator('[data-index]').count(), 2)
      assert.equal(await page.locator('a.navitem').count(), 9)

      await s.put('PUT', '/templates/east', { name: 'east', steer: { pool: 'www-us-east' } })
      await s.sees(page.getByRole('link', { name: 'Templates' }))
    })

    await s.step('a drain covers the machine, and Undrain says what it ends', async () => {
      await s.confirm(page, button(/^Drain server 127/), { reason: 'new disk', fill: () => read('drain dialog') })
      const [drain, ...others] = await drains()
      assert.deepEqual([drain.target, others], ['address/127.0.1.1', []])

      await visit('drained', `/controls/${drain.id}`)
      await s.confirm(page, button('Undrain server 127.0.1.1'), {
        fill: async (box) => {
          for (const text of ['new disk', drain.actorName, 'for api.example.com, shop'])
            await s.sees(box.getByText(text))
          await read('lift dialog')
        },
      })
    })

    await s.step('a drain can be narrowed to one service', async () => {
      await s.confirm(page, button(/^Drain/), {
        reason: 'release',
        fill: (box) => box.getByLabel('Applies to').selectOption({ label: 'Only www.example.com' }),
      })
      await s.sees(row.getByText('partly drained'))
      await s.sees(button(/^Drain/)) // for the other services
      assert.equal((await drains())[0].target, 'endpoint/www-us-east/server-1')

      await visit('narrowed')
      await s.confirm(page, button(/^Undrain/))
    })

    await s.step('the dialogs and the palette speak of servers', async () => {
      await s.go(page, '/services/www.example.com')
      const box = await s.open(page, button(/^Replace/))
      await s.field(box, 'New address').fill('127.0.1.99')
      await box.getByRole('button', { name: 'Replace server' }).click()
      await s.sees(box.getByText('add it as a further server'))
      await read('replace dialog')
      await box.getByRole('button', { name: 'Cancel' }).click()

      for (const name of ['Remove', 'Add server', 'Health check and TTL', 'Delete']) {
        await s.open(page, name)
        await read(`${name} dialog`)
        await box.getByRole('button', { name: 'Cancel' }).click()
      }

      await page.keyboard.press('Control+k')
      await page.keyboard.type('drain 127.0.1.1')
      await s.sees(page.getByRole('option', { name: 'Drain 127.0.1.1' }))
      assert.equal(await page.getByRole('option').count(), 1)
      await read('palette')
    })

    await s.step('so do the changes that the server commands make', async () => {
      await meridian('server add us-east=127.0.3.1 --service www.example.com --yes')
      await meridian('server remove 127.0.3.1 --yes')
      await s.go(page, '/')
      await read('after server commands')
    })

    await s.step('regions keep their colours when others are added', async () => {
      const swatches = page.getByRole('row', { name: /us-east|eu-central/ }).locator('.swatch')
      const colours = () => swatches.evaluateAll((all) => all.map((swatch) => swatch.style.background))
      await s.go(page, '/')
      await settled(s, page)
      const before = await colours()

      for (const name of 'abcde') await s.put('PUT', `/regions/${name}`, { name })
      await page.reload()
      await s.until('the colours are the same', async () => assert.deepEqual(await colours(), before))
    })

    await s.step('a dead machine counts once', async () => {
      s.world.backends[0].close().closeAllConnections()
      await s.go(page, '/health')
      await s.sees(page.getByText('Down (1)'), 60_000)
      await visit('down', '/what-if', '/changes/history', '/changes/events', '/incidents')
    })

    await s.step('a page whose node is silent turns grey, offers the others, and recovers', async () => {
      const [own, other] = s.world.nodes
      own.process.signal('SIGSTOP')
      const link = page.getByRole('alert').getByRole('link', { name: other.name })
      assert.equal(await link.getAttribute('href'), `${other.addr}/health`)
      await s.sees(page.locator('html[data-stale]'))
      await s.look(page, 'out of date')

      own.process.signal('SIGCONT')
      await s.gone(page.locator('html[data-stale]'))
    })
  },
}
