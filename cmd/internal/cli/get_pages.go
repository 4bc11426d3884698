package cli

// fetchPages calls page repeatedly and returns up to limit items, or all items if limit is 0. If more remain, next is
// the cursor at which to continue.
func fetchPages[T any](limit int, after string, page func(pageSize int, after string) (items []T, next string, err error)) (all []T, next string, err error) {
	const pageSize = 1000 // items per page
	all = []T{}
	for {
		want := pageSize
		if limit > 0 {
			want = min(pageSize, limit-len(all))
		}

		items, next, err := page(want, after)
		if err != nil {
			return nil, "", err
		}

		all, after = append(all, items...), next
		if next == "" || (limit > 0 && len(all) >= limit) {
			return all, next, nil
		}
	}
}
