package dashboard

import (
	"bytes"
	"embed"
	"html/template"
	"net/http"
	"path"
	"sync"
	"time"
)

//go:embed assets
var assets embed.FS

//go:embed templates
var sources embed.FS

// templates are parsed for the first page, because that would delay the start of every command.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(templateFuncs).ParseFS(sources, "templates/*.html"))
})

// asset gives the address of an asset, which changes with what it holds.
func asset(name string) (string, error) {
	body, err := assets.ReadFile("assets/" + name)
	if err != nil {
		return "", err
	}
	return "assets/" + name + "?v=" + hash(body), nil
}

func serveAsset(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	body, err := assets.ReadFile(path.Join("assets", path.Base(name)))
	if err != nil {
		http.NotFound(w, r)
		return
	}
	tag := hash(body)
	w.Header().Set("ETag", `"`+tag+`"`)
	if r.URL.Query().Get("v") == tag {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	} else {
		w.Header().Set("Cache-Control", "no-cache")
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
}
