apiVersion: v2
name: site
description: A website for the tests that use Helm.
version: 1.0.0
