package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

const module = "github.com/meridian-gtm/meridian/"

// goPackage is the syntax of a package, without its tests.
type goPackage struct {
	dir       string
	files     []*ast.File
	constants []constant // in the order of the source
}

// constant is the declaration of a constant.
type constant struct {
	name, comment string
	value         ast.Expr
}

// parsePackage parses the Go files in a directory of the repository.
func parsePackage(repo fs.FS, dir string) (*goPackage, error) {
	names, err := fs.Glob(repo, path.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}

	p := &goPackage{dir: dir}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}

		text, err := fs.ReadFile(repo, name)
		if err != nil {
			return nil, err
		}

		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		p.files = append(p.files, file)
	}

	p.eachSpec(token.CONST, func(decl *ast.GenDecl, spec ast.Spec) {
		s := spec.(*ast.ValueSpec)
		comment := s.Doc
		if !decl.Lparen.IsValid() {
			comment = decl.Doc
		}
		for i, value := range s.Values {
			p.constants = append(p.constants, constant{s.Names[i].Name, comment.Text(), value})
		}
	})
	return p, nil
}

// eachSpec calls visit for each constant, variable or type that the package declares outside its functions.
func (p *goPackage) eachSpec(kind token.Token, visit func(*ast.GenDecl, ast.Spec)) {
	for _, file := range p.files {
		for _, d := range file.Decls {
			if decl, ok := d.(*ast.GenDecl); ok && decl.Tok == kind {
				for _, spec := range decl.Specs {
					visit(decl, spec)
				}
			}
		}
	}
}

// text returns the value of an expression that consists of literals, the package's constants and the given arguments.
// It reports false for any other expression.
func (p *goPackage) text(e ast.Expr, arguments map[string]ast.Expr) (string, bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		if e.Kind != token.STRING {
			return e.Value, true
		}
		text, err := strconv.Unquote(e.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, leftOK := p.text(e.X, arguments)
		right, rightOK := p.text(e.Y, arguments)
		return left + right, leftOK && rightOK && e.Op == token.ADD
	case *ast.Ident:
		if value, ok := arguments[e.Name]; ok {
			return p.text(value, nil)
		}
		for _, c := range p.constants {
			if c.name == e.Name {
				return p.text(c.value, nil)
			}
		}
	}
	return "", false
}

// sentence turns the doc comment of a name into text for a table, in which the first column is the subject. "Port is
// the port" becomes "The port", and "Insecure allows HTTP" becomes "Allows HTTP".
func sentence(name, comment string) (string, error) {
	text, ok := strings.CutPrefix(oneLine(comment), name+" ")
	if !ok {
		return "", fmt.Errorf("%s needs a comment that starts with its name", name)
	}

	for _, verb := range []string{"is ", "lists ", "means that "} {
		text = strings.TrimPrefix(text, verb)
	}
	return strings.ToUpper(text[:1]) + text[1:], nil
}
