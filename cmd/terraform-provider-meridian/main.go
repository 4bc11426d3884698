// Command terraform-provider-meridian is the provider with which OpenTofu and Terraform manage a cluster.
package main

import _ "github.com/hashicorp/terraform-plugin-framework/providerserver" // the plugin protocol

func main() {}
