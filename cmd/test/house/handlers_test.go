package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A file of package web is named handler_SUBJECT.go exactly if it implements methods of routes.ServerInterface.
func TestHouseHandlerFiles(t *testing.T) {
	operations := interfaceMethods(parseFile(t, filepath.Join(root, "web/routes/routes.gen.go")), "ServerInterface")
	if len(operations) == 0 {
		t.Fatal("found no methods of routes.ServerInterface")
	}

	files, err := filepath.Glob(filepath.Join(root, "web/*.go"))
	if err != nil {
		t.Fatal(err)
	}

	var implemented []string
	for _, file := range files {
		name := filepath.Base(file)
		if strings.HasSuffix(name, "_test.go") {
			continue
		}

		handlers := slices.DeleteFunc(pointerMethods(parseFile(t, file), "server"), func(method string) bool {
			return !slices.Contains(operations, method)
		})
		implemented = append(implemented, handlers...)

		switch prefixed := strings.HasPrefix(name, "handler_"); {
		case !prefixed && len(handlers) > 0:
			t.Errorf("web/%s has the handlers %v; move them to a file named handler_SUBJECT.go", name, handlers)
		case prefixed && len(handlers) == 0:
			t.Errorf("web/%s implements no method of routes.ServerInterface; remove its prefix", name)
		}
	}

	if len(implemented) != len(operations) {
		t.Errorf("found %d handlers in web, want all %d of routes.ServerInterface", len(implemented), len(operations))
	}
}

func parseFile(t *testing.T, path string) *ast.File {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// interfaceMethods returns the names of the methods of an interface that a file declares.
func interfaceMethods(file *ast.File, name string) (methods []string) {
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.TypeSpec)
		if !ok || spec.Name.Name != name {
			continue
		}

		for _, method := range spec.Type.(*ast.InterfaceType).Methods.List {
			methods = append(methods, method.Names[0].Name)
		}
	}
	return methods
}

// pointerMethods returns the names of a file's methods whose receiver is a pointer to the named type.
func pointerMethods(file *ast.File, name string) (methods []string) {
	for _, decl := range file.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if ok && fn.Recv != nil && types.ExprString(fn.Recv.List[0].Type) == "*"+name {
			methods = append(methods, fn.Name.Name)
		}
	}
	return methods
}
