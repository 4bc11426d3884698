// Command terraform-provider-meridian is the provider with which OpenTofu and Terraform manage a cluster.
// docs/change/terraform.md is its manual.
//
// One implementation, managedResource, serves every type of resource. Package tfconfig supplies a type's attributes and
// their meaning, and a store reads and writes its objects through the API. Controls have no resource, so that an apply
// can never lift a drain. A nameLedger fails any plan that would take a live name out of DNS.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

//go:generate go test -vet off -run TestReferencePages -update

// version is set by the linker.
var version = "dev"

func main() {
	create := func() provider.Provider { return meridianProvider{} }
	if err := providerserver.Serve(context.Background(), create, providerserver.ServeOpts{Address: tfconfig.Source}); err != nil {
		log.Fatal(err)
	}
}
