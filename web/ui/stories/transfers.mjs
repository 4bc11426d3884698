/** A move: a key, an outgoing transfer, and a secondary zone that BIND serves. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { forms } from './lib/forms.mjs'

const port = 5391
const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` }

/** Starts BIND with the key as the UI showed it: the primary of example.org, and a secondary of the demo's example.com. */
function startBind(dir, key) {
  writeFileSync(
    join(dir, 'org.zone'),
    '$TTL 60\n@ SOA ns1 hostmaster 7 3600 900 1209600 60\n@ NS ns1\nns1 A 127.0.0.1\nshop A 192.0.2.80\n',
  )
  writeFileSync(
    join(dir, 'named.conf'),
    `${key}
    options { directory "${dir}"; pid-file none; session-keyfile none; listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; }; recursion no; dnssec-validation no; notify no; };
    controls { };
    zone "example.org" { type primary; file "org.zone"; allow-transfer { key move; }; };
    zone "example.com" { type secondary; primaries { 127.0.0.1 port 5301 key move; }; };`,
  )
  return spawn('named', ['-g', '-n', '1', '-c', join(dir, 'named.conf')], { env, stdio: 'ignore' })
}

export default {
  title: 'TSIG keys, an outgoing transfer and a secondary zone, against BIND',
  fresh: true,
  variants: true,
  async run(s) {
    if (spawnSync('named', ['-v'], { env }).error) return s.skip('named is not installed')
    const page = await s.login()
    const f = forms(s, page)
    const link = (name) => page.locator('main').getByRole('link', { name, exact: true }).click()
    const inRow = (row, button) => page.getByRole('row', { name: row }).getByRole('button').filter({ hasText: button })
    const secret = async (look) => {
      const box = page.getByRole('dialog', { name: 'Copy the new secret' })
      await s.sees(box.getByText(/secret "/))
      const text = await box.locator('pre').innerText()
      if (look) await s.look(page, look)
      await f.button('Done', box).click()
      await s.gone(box)
      return text
    }
    const submit = async (box) => {
      const title = await box.getByRole('heading').innerText()
      await box.locator('button[type=submit]').click()
      await s.gone(page.getByRole('dialog', { name: title }))
    }
    const dir = mkdtempSync(join(tmpdir(), 'meridian-stories-bind-'))
    let bind, key
    try {
      await s.step('an outgoing transfer brings its own key, and BIND copies the zone with it', async () => {
        await s.go(page, '/zones', 'Zones')
        await link('Outgoing')
        await link('New outgoing transfer')
        await f.fill({ Name: 'bind', Secondaries: `127.0.0.1:${port}` })
        await f.pick('Zones', 'example.com')
        const box = await s.open(page, 'New TSIG key')
        await f.fill({ 'Key name': 'move' }, box)
        await s.look(page, 'new key')
        await submit(box)
        key = await secret('secret')
        await s.sees(f.preview.getByText('zone-transfer/bind'))
        await s.look(page, 'transfer form')
        await f.save('Create outgoing transfer')
        const { key: used, followHealth } = await f.stored('/zone-transfers/bind')
        assert.deepEqual([used, followHealth], ['move', undefined])
        bind = startBind(dir, key)
        await s.sees(page.getByRole('table', { name: 'Secondaries' }).getByText('current'), 120_000)
        await s.look(page, 'outgoing')
      })
      await s.step('the zone page shows the serial that is served, which an edit has raised', async () => {
        await s.put('PUT', '/zones/example.com/rrsets/note.example.com/TXT', { ttl: 60, records: ['"new"'] })
        await s.go(page, '/zones/example.com', 'example.com')
        await s.sees(page.getByText('Meridian raises this zone’s serial automatically'))
        await s.until('the SOA row has the served serial', async () => {
          const [{ serial }] = (await f.stored('/transfers?zone=example.com')).items
          assert.match(await page.getByRole('row', { name: 'SOA' }).innerText(), new RegExp(`\\. ${serial} `))
        })
        await s.look(page, 'served serial')
        await link('Outgoing transfers')
      })
      await s.step('a secondary zone is copied from BIND, then promoted', async () => {
        await link('Secondary')
        await link('New secondary zone')
        await f.fill({ Zone: 'example.org', Primaries: 'ns1.example.org' })
        await f.error('Primaries', /ns1\.example\.org/)
        await f.fill({ Primaries: `127.0.0.1:${port}` })
        await f.select('TSIG key', 'move')
        await f.open('Transfer options')
        await s.sees(f.preview.getByText('secondary-zone/example.org'))
        await s.look(page, 'secondary form')
        await f.save('Create secondary zone')
        await s.sees(page.getByRole('row', { name: 'example.org' }).getByText('current'), 60_000)
        await s.look(page, 'secondary zones')
        await link('example.org')
        await s.sees(page.getByText('192.0.2.80'))
        await s.look(page, 'secondary zone')
        await s.confirm(page, 'Promote')
        await s.sees(page.getByRole('button', { name: 'Edit shop.example.org' }))
      })
    } finally {
      bind?.kill('SIGKILL')
      rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
    }
    await s.step('a secondary zone whose primary is gone says so, and is removed', async () => {
      await s.put('PUT', '/secondary-zones/example.net', { name: 'example.net', primaries: [`127.0.0.1:${port}`] })
      await s.go(page, '/zones?tab=secondary', 'Secondary zones')
      await s.sees(page.getByRole('row', { name: 'example.net' }).getByText(/refused/))
      await s.look(page, 'failing')
      await s.confirm(page, inRow('example.net', 'Remove'), { type: 'example.net' })
      await s.sees(page.getByText('No secondary zones yet'))
    })
    await s.step('a key is rolled and retired, and cannot be deleted while it is used', async () => {
      await link('Keys')
      await submit(await s.open(page, inRow('move', 'Roll')))
      assert.notEqual(await secret(), key)
      await s.sees(page.getByText('rolling', { exact: true }))
      await s.look(page, 'keys')
      await s.confirm(page, inRow('move', 'Retire'))
      await s.sees(page.getByText('active', { exact: true }))
      await s.refused(page, inRow('move', 'Delete'), /still used by .*bind/)
    })
    await s.step('without the transfer, the key can be deleted', async () => {
      await link('Outgoing')
      await link('bind')
      await s.confirm(page, 'Delete')
      await s.sees(page.getByText('No outgoing transfers yet'))
      await link('Keys')
      await s.confirm(page, inRow('move', 'Delete'), { type: 'move' })
      await s.sees(page.getByText('No TSIG keys yet'))
    })
    await s.step('a key is imported, and its grants are changed', async () => {
      await s.confirm(page, 'New TSIG key', {
        fill: (box) => f.fill({ 'Key name': 'dhcp', 'Existing secret': btoa('a secret of the story') }, box),
      })
      await s.confirm(page, inRow('dhcp', 'Edit'), {
        fill: (box) => f.fill({ 'Names it may update': '*.dyn.example.com A,AAAA', 'Updates per minute': '60' }, box),
      })
      const [{ grants, updatesPerMinute }] = (await f.stored('/tsig-keys')).items
      assert.deepEqual([grants, updatesPerMinute], [['*.dyn.example.com A,AAAA'], 60])
    })
    await s.step('an admin stops waiting for a nameserver that cannot be checked', async () => {
      const head = '$TTL 1\n@ SOA ns1.example.com. hostmaster 1 3600 900 1209600 1\n@ NS ns1.example.com.\n'
      await s.put(
        'PUT',
        '/zones/signed.test',
        `${head}shop NS ns1.example.com.\nshop NS hidden\nhidden A 127.0.0.9\n`,
        { type: 'text/dns' },
      )
      await s.put('PUT', '/zones/shop.signed.test', head, { type: 'text/dns' })
      await s.put('PUT', '/zones/shop.signed.test/dnssec', { name: 'shop.signed.test' })
      await s.go(page, '/zones/shop.signed.test/dnssec', 'DNSSEC for shop.signed.test')
      await s.sees(page.getByText(/hidden\.signed\.test cannot be checked/), 90_000)
      await s.confirm(page, 'Stop waiting', {
        reason: 'it is behind a firewall',
        type: 'shop.signed.test',
        fill: () => s.look(page, 'stop waiting'),
      })
      await s.sees(page.getByText('DS records for your registrar'), 90_000)
      await s.gone(f.button('Stop waiting'))
    })
  },
}
