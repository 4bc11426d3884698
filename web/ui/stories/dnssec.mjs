/** A zone is signed, gets its DS record, rolls its key and is unsigned. Its parent is another zone of the same cluster. */
const zone = 'shop.signed.test'

const records = (name, ...more) => ({
  rrsets: [
    {
      name: `${name}.`,
      type: 'SOA',
      ttl: 1,
      records: ['ns1.example.com. hostmaster.example.com. 1 3600 900 1209600 1'],
    },
    { name: `${name}.`, type: 'NS', ttl: 1, records: ['ns1.example.com.'] },
    ...more,
  ],
})

export default {
  title: 'sign a zone, roll its key and unsign it',
  fresh: true,
  variants: true,
  order: 5,
  async run(s) {
    await s.put(
      'PUT',
      '/zones/signed.test',
      records('signed.test', { name: `${zone}.`, type: 'NS', ttl: 1, records: ['ns1.example.com.'] }),
    )
    await s.put('PUT', `/zones/${zone}`, records(zone))
    const page = await s.login()
    const state = (word) => s.sees(page.getByText(word, { exact: true }), 90_000)
    await s.step('signing withholds the DS record at first', async () => {
      await s.go(page, `/zones/${zone}/dnssec`, `DNSSEC for ${zone}`)
      await s.look(page, 'an unsigned zone')
      await s.confirm(page, 'Sign', { fill: (box) => s.choose(page, s.field(box, 'Algorithm'), 'Ed25519 (15)') })
      await state('waiting for DS')
      await s.sees(page.getByText('Ed25519 (15)'))
      await s.look(page, 'waiting for the DS record')
    })
    await s.step('the DS record at the parent makes it secure', async () => {
      const [, ds] = /DS\s+(\d+ 15 2 \w+)/.exec(await page.locator('main').innerText())
      await s.put('PUT', `/zones/signed.test/rrsets/${zone}/DS`, { ttl: 1, records: [ds] })
      await state('secure')
      await s.sees(page.getByText(`The parent has a DS record for key ${ds.split(' ')[0]}.`))
    })
    await s.step('what-if shows how an answer is signed', async () => {
      await s.go(page, `/what-if?name=${zone}`, 'What-if')
      await s.sees(page.getByText(/the parent has the DS of key \d+/))
      await s.sees(page.getByText(/The signature is valid from/))
      await s.look(page, 'a signed answer')
      await page.getByRole('link', { name: `${zone} is secure` }).click()
    })
    await s.step('only one rollover runs at a time', async () => {
      await s.confirm(page, 'Roll key')
      await state('rolling')
      await s.look(page, 'a rollover')
      await s.refused(page, page.getByRole('button', { name: 'Roll key' }), /finished rolling/)
    })
    await s.step('unsigning waits for the parent', async () => {
      await s.confirm(page, 'Unsign', { reason: 'sold', type: zone })
      await state('leaving')
      await s.put('DELETE', `/zones/signed.test/rrsets/${zone}/DS`)
      await state('unsigned')
    })
    await s.step('a zone shows its primary and secondaries', async () => {
      await s.put('PUT', `/secondary-zones/${zone}`, { name: zone, primaries: ['127.0.0.1:9'] })
      await s.put('PUT', '/zone-transfers/copy', { name: 'copy', zones: [zone], secondaries: ['127.0.0.1:9'] })
      await s.go(page, `/zones/${zone}`, zone)
      await s.sees(page.getByRole('heading', { name: 'Secondary zone' }))
      await s.sees(page.getByRole('heading', { name: 'Secondaries' }))
      await s.look(page, 'transfers')
      await s.refused(page, page.getByRole('button', { name: 'New records' }), /on its primary/)
      await s.go(page, '/zones', 'Zones')
      await s.look(page, 'zones')
    })
  },
}
