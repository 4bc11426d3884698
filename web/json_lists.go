package web

import (
	"bufio"
	"bytes"
	"reflect"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/web/internal/limits"
)

// longList is the number of items above which a list is encoded as it is sent. Encoding a whole response takes three
// times its size.
const longList = 1000

// itemsOf returns the slice in the field Items of a response, or the zero Value.
func itemsOf(response any) reflect.Value {
	v := reflect.ValueOf(response)
	if v.Kind() != reflect.Struct {
		return reflect.Value{}
	}

	field, ok := v.Type().FieldByName("Items")
	if !ok || field.Type.Kind() != reflect.Slice || field.Tag.Get("json") != "items" {
		return reflect.Value{}
	}
	return v.FieldByIndex(field.Index)
}

// streamList responds with the bytes of encodeJSON(response), but encodes its items one at a time.
func streamList(c *gin.Context, status int, response any, items reflect.Value) {
	const start = "\n  \"items\": ["

	rest := reflect.New(reflect.TypeOf(response)).Elem()
	rest.Set(reflect.ValueOf(response))
	rest.FieldByName("Items").Set(items.Slice(0, 0))
	head, tail, _ := bytes.Cut(encodeJSON(rest.Interface()), []byte(start))

	c.Header("Content-Type", mediaJSON)
	c.Status(status)
	w := bufio.NewWriterSize(c.Writer, limits.PaceBytes) // keeps its first error
	w.Write(head)
	w.WriteString(start)

	var item bytes.Buffer
	enc := newEncoder(&item)
	enc.SetIndent("    ", "  ")
	for i := range items.Len() {
		item.Reset()
		if i > 0 {
			item.WriteByte(',')
		}

		item.WriteString("\n    ")
		if err := enc.Encode(items.Index(i).Addr().Interface()); err != nil {
			panic("web: a value that cannot be encoded: " + err.Error())
		}
		if _, err := w.Write(bytes.TrimSuffix(item.Bytes(), []byte("\n"))); err != nil {
			return // the client is gone
		}
	}

	w.WriteString("\n  ")
	w.Write(tail)
	w.Flush()
}
